import ts from 'typescript'
import { commentsOf } from './comments.js'
import { linesOutsideCode, type Page } from './prose.js'
import { nodesOf, type Source } from './source.js'

/** Words that are hard for readers who learned English as a second language. Name the subject instead. */
const vague = /nobody|somebody|whoever|nought|of whom|that there is not/
/** Write in flight, execute, keep-alive, random and rejection. A transcript prints `nothing is under way`. */
const unsearchable = /(?<!nothing is )under way|carr(y|ies|ied) out|signs? of life|dice|objections?/
const hardWords = new RegExp(String.raw`\b(${vague.source}|${unsearchable.source})\b`, 'gi')

const hardWordsIn = (text: string): ReadonlyArray<string> => [...text.matchAll(hardWords)].map(([word]) => word)

const isText = (node: ts.Node): node is ts.LiteralLikeNode =>
  ts.isStringLiteralLike(node) || ts.isTemplateLiteralToken(node) || ts.isJsxText(node)

/** The texts in a source with more than one word: titles of tests, messages, help, texts of pages. */
const sentencesOf = ({ tree }: Source): ReadonlyArray<ts.Node> =>
  nodesOf(tree).filter((node) => isText(node) && /\s/.test(node.text.trim()))

/** `path:line word` of each hard word in the comments and sentences of a source. Names in code are free. */
export const hardWordsOf = (source: Source): ReadonlyArray<string> => {
  const { path, text, tree } = source
  const places = [
    ...commentsOf(source).map(({ pos, end }) => ({ pos, text: text.slice(pos, end) })),
    ...sentencesOf(source).map((node) => ({ pos: node.getStart(tree), text: node.getText(tree) })),
  ]
  return places.flatMap(({ pos, text: prose }) =>
    hardWordsIn(prose).map((word) => `${path}:${tree.getLineAndCharacterOfPosition(pos).line + 1} ${word}`),
  )
}

/** `path:line word` of each hard word in the prose of a page. */
export const hardWordsOfPage = (page: Page): ReadonlyArray<string> =>
  linesOutsideCode(page).flatMap(({ line, number }) => hardWordsIn(line).map((word) => `${page.path}:${number} ${word}`))
