/** Writes the API reference as Markdown, with a page for each entry point. `typedoc.json` has the options. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { format } from 'prettier'
import { Application, CommentTag, Converter, ReflectionKind } from 'typedoc'
import { replaceInProse } from './pages.js'

/** The names that the code in the manual imports from rxraft. */
const namesInGuides = (root) => {
  const pages = readdirSync(join(root, 'docs'), { recursive: true }).filter((name) => name.endsWith('.md') && !name.startsWith('inside'))
  const manual = pages.map((name) => readFileSync(join(root, 'docs', name), 'utf8')).join('')
  return new Set([...manual.matchAll(/^import \{([^}]*)\} from 'rxraft/gm)].flatMap(([, names]) => names.match(/\w+/g)))
}

/** Moves the functions with these names into the group that `typedoc.json` puts first. */
const putFirst = (names, { project }) => {
  for (const { name, signatures } of project.getReflectionsByKind(ReflectionKind.Function))
    if (names.has(name))
      signatures[0].comment?.blockTags.push(new CommentTag('@group', [{ kind: 'text', text: 'Functions in the guides' }]))
}

/** TypeDoc prints a declaration in one line, or indents it badly. A member is valid only inside of a class. */
const formatted = async (code) => {
  if (code.length <= 80 && !code.includes('\n')) return code
  const isMember = !/^(?:type|function|const) /.test(code)
  const options = { parser: 'typescript', printWidth: 90, semi: false, singleQuote: true }
  const text = await format(isMember ? `declare class A {\n${code}\n}` : code, options).catch(() => null)
  if (text === null) return code
  return (isMember ? text.replace(/^.*\n|\n}\n$/g, '').replace(/^ {2}/gm, '') : text).trimEnd()
}

/** The block of code right below the heading of a name. */
const declaration = /(?<=(?:\}|Signature|Constructor)\n\n```ts\n)[^]*?(?=\n```)/g

const tidied = async (page, wayToRoot) => {
  const declarations = await Promise.all((page.match(declaration) ?? []).map(formatted))
  const text = page
    .replace(declaration, () => declarations.shift())
    .replace(/^#+ (?:Inherited from|Overrides|Implementation of)\n\n(?:```[^]*?```|.*)\n/gm, '')
    // The declaration shows type parameters. Their table stays only if it describes them.
    .replace(/^#+ Type Parameters\n\n(?!.*Description)(?:\|.*\n)+/gm, '')
    // Only names have an anchor. "Returns" and the like become labels, so that the search does not list them.
    .replace(/^#{4,} (.*[^}\n])$/gm, '**$1**')
  // A comment names a page of the manual by its path.
  return replaceInProse(text, /\bdocs\/[\w/-]+\.md(?:#[\w-]+)?/, (path) => `[${path}](${wayToRoot}/${path})`)
}

/** Writes the pages to `to`, a folder beside `docs`. Throws if TypeDoc warns, such as about a name without a comment. */
export const writeApi = async (root, to) => {
  const app = await Application.bootstrapWithPlugins({ options: join(root, 'typedoc.json'), out: to })
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, (context) => putFirst(namesInGuides(root), context))
  const project = await app.convert()
  app.validate(project)
  await app.generateOutputs(project)
  if (app.logger.hasErrors() || app.logger.hasWarnings()) throw new Error('Fix the doc comments that TypeDoc names above.')
  for (const name of readdirSync(to, { recursive: true }).filter((name) => name.endsWith('.md'))) {
    const path = join(to, name)
    writeFileSync(path, await tidied(readFileSync(path, 'utf8'), posix.relative(dirname(path), dirname(to))))
  }
}
