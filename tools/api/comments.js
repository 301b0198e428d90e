/** Reads doc comments, and writes them as Markdown. */
import ts from 'typescript'
import { replaceInProse } from '../site/pages.js'

const textOf = (comment) =>
  comment
    .replace(/^\/\*\*\s*|\s*\*\/$/g, '')
    .replace(/^[ \t]*\* ?/gm, '')
    .trim()

const lastCommentAt = (node, position) => {
  const { text } = node.getSourceFile()
  const ranges = [...(ts.getTrailingCommentRanges(text, position) ?? []), ...(ts.getLeadingCommentRanges(text, position) ?? [])]
  const comments = ranges.map(({ pos, end }) => text.slice(pos, end)).filter((comment) => comment.startsWith('/**'))
  return textOf(comments.at(-1) ?? '')
}

/** The doc comment of a declaration, or ''. In a union, it stands before the `|` of its member. */
export const commentOf = (node) => {
  const { parent } = node
  if (ts.isVariableDeclaration(node)) return commentOf(parent.parent)
  if (!ts.isTypeNode(node)) return lastCommentAt(node, node.pos)
  if (ts.isUnionTypeNode(parent)) return lastCommentAt(node, parent.types[parent.types.indexOf(node) - 1]?.end ?? parent.pos)
  return ts.isTypeAliasDeclaration(parent) || ts.isTypeNode(parent) ? commentOf(parent) : ''
}

/** A comment without its tags, such as `@example`. */
export const descriptionIn = (comment) => comment.split(/^@/m)[0].trim()

/**
 * The description of one tag of a type that has several. A comment describes a tag after its name and a colon, until
 * the next such name. If no comment does so, the tag gets the description of the whole type, which is the last one.
 */
export const descriptionOfTag = (name, names, comments) => {
  const label = new RegExp(`(?:- )?\`(${names.join('|')})\`:\\s`)
  const parts = comments.map(descriptionIn).map((text) => text.split(label))
  const own = parts.flatMap((texts) => texts.filter((_, i) => i > 0 && texts[i - 1] === name)).at(0)
  return (
    own
      ?.replace(/\s+/g, ' ')
      .trim()
      .replace(/^\w/, (letter) => letter.toUpperCase()) ?? descriptionIn(comments.at(-1))
  )
}

export const statesDefault = (comment) => /(?:^|[.!?]\)?\s+|\n\n)Default\b/.test(descriptionIn(comment))

/** The package lacks docs/inside, so those paths stay text. */
const withLinks = (text) =>
  replaceInProse(text, /\bdocs\/(?!inside\/)[\w/-]+\.md(?:#[\w-]+)?/, (path) => `[${path}](../${path.slice('docs/'.length)})`)

export const codeBlock = (code) => `\`\`\`ts\n${code}\n\`\`\``

const tagAsMarkdown = (part) => {
  const [, tag, text] = /^(\w+)\s*([^]*)/.exec(part.trim())
  if (tag === 'module') return ''
  if (tag === 'example') return text.includes('```') ? text : codeBlock(text)
  if (tag === 'param') return withLinks(text.replace(/^(\S+)\s+(?:- )?/, '`$1`: '))
  return withLinks(`${tag[0].toUpperCase()}${tag.slice(1)}: ${text}`)
}

/** The paragraphs of a comment. */
export const markdownOf = (comment) => [
  withLinks(descriptionIn(comment)),
  ...comment
    .split(/^@(?=example|param|returns|throws|module|deprecated|see)/m)
    .slice(1)
    .map(tagAsMarkdown),
]
