import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Each block of TypeScript on the pages of a checkout, as a file: `docs/kv/kv.md.12.ts`. Lines keep their numbers.
 * The blocks of docs/api are left out, because they are copies of signatures and doc comments.
 */
export const blocksIn = (root: string): ReadonlyMap<string, string> => {
  const pages = ['README.md', ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' }).map((name) => `docs/${name}`)]
  const blocksOf = (page: string): ReadonlyArray<readonly [string, string]> => {
    const text = readFileSync(join(root, page), 'utf8')
    return [...text.matchAll(/^```ts\n([\s\S]*?)^```/gm)].map(({ index, 1: code }) => {
      const line = text.slice(0, index).split('\n').length
      return [`${page}.${line}.ts`, '\n'.repeat(line) + code!]
    })
  }
  return new Map(pages.filter((page) => page.endsWith('.md') && !page.startsWith('docs/api/')).flatMap(blocksOf))
}
