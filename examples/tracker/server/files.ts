import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { extname, join, sep } from 'node:path'

interface File {
  readonly type: string
  readonly body: Buffer | string
}

const types: Record<string, string> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' }

/** The files that Vite has built, by their paths. The page gets the origins of all replicas, to change between them. */
export const pageFiles = async (folder: string, origins: ReadonlyArray<string>): Promise<ReadonlyMap<string, File>> => {
  const files = new Map<string, File>()
  for (const name of existsSync(folder) ? await readdir(folder, { recursive: true }) : []) {
    if (extname(name) === '') continue
    const [type, body] = [types[extname(name)] ?? 'application/octet-stream', await readFile(join(folder, name))]
    if (name === 'index.html') files.set('/', { type, body: String(body).replace('<html', `<html data-origins="${origins.join()}"`) })
    else files.set(`/${name.replaceAll(sep, '/')}`, { type, body })
  }
  return files
}
