import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('../..', import.meta.url))

export interface Page {
  /** From the root of the repository, with `/`. */
  readonly path: string
  readonly text: string
}

const filesIn = (folder: string): ReadonlyArray<string> =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => `${folder}/${name}`)

/** The pages at the root of the repository and in docs, and the scenarios in marbles. */
export const pages = (): ReadonlyArray<Page> =>
  [...readdirSync(root), ...filesIn('docs'), ...filesIn('marbles')]
    .filter((path) => path.endsWith('.md') || path.endsWith('.marbles'))
    .sort()
    .map((path) => ({ path, text: readFileSync(join(root, path), 'utf8') }))

/** The pages in docs that the package has, also those in its folders, but not the generated API reference. */
export const manualPages = (): ReadonlyArray<Page> => pages().filter(({ path }) => /^docs\/(?!inside\/|api\/)/.test(path))

/** The lines of a page outside of its code blocks, each with its number. */
export const linesOutsideCode = ({ text }: Page): ReadonlyArray<{ readonly line: string; readonly number: number }> => {
  let inCode = false
  return text.split('\n').flatMap((line, i) => {
    const isFence = /^\s*```/.test(line)
    if (isFence) inCode = !inCode
    return isFence || inCode || line.startsWith('    ') ? [] : [{ line, number: i + 1 }]
  })
}
