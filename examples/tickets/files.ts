import { readFile } from 'node:fs/promises'
import { build } from 'esbuild'
import type { Settings } from './settings.ts'

export interface File {
  readonly type: string
  readonly text: string
}

/**
 * The files of the page by their paths, with a script for each version up to this one. That has the origins of all
 * replicas, so it can change to another one.
 */
export const pageFiles = async ({ PAGE: folder, ORIGINS }: Settings, version: number): Promise<ReadonlyMap<string, File>> => {
  const [define, entryPoints] = [{ ORIGINS: JSON.stringify(ORIGINS) }, [`${folder}/main.tsx`]]
  const { outputFiles } = await build({ entryPoints, define, bundle: true, minify: true, format: 'esm', write: false })
  const script = outputFiles.map(({ text }) => text).join('')
  const scriptFor = (n: number): [string, File] => [`/v${n}.js`, { type: 'text/javascript', text: `const VERSION = ${n};${script}` }]
  return new Map([
    ['/', { type: 'text/html', text: await readFile(`${folder}/index.html`, 'utf8') }],
    ...Array.from({ length: version }, (_, i) => scriptFor(i + 1)),
    ['/worker.js', { type: 'text/javascript', text: await readFile(`${folder}/worker.js`, 'utf8') }],
  ])
}
