import { readFile } from 'node:fs/promises'
import { build } from 'esbuild'

const folder = 'examples/tickets/page'

export interface File {
  readonly type: string
  readonly text: string
}

/** The files of the page by their paths. The script has the origins of all replicas, so it can change to another one. */
export const pageFiles = async (origins: ReadonlyArray<string>): Promise<ReadonlyMap<string, File>> => {
  const [define, entryPoints] = [{ ORIGINS: JSON.stringify(origins) }, [`${folder}/main.tsx`]]
  const { outputFiles } = await build({ entryPoints, define, bundle: true, minify: true, format: 'esm', write: false })
  return new Map([
    ['/', { type: 'text/html', text: await readFile(`${folder}/index.html`, 'utf8') }],
    ['/main.js', { type: 'text/javascript', text: outputFiles.map(({ text }) => text).join('') }],
    ['/worker.js', { type: 'text/javascript', text: await readFile(`${folder}/worker.js`, 'utf8') }],
  ])
}
