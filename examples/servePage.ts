import { existsSync, readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { buildSync } from 'esbuild'

type Constants = Readonly<Record<string, unknown>>

const scriptOf = (file: string, constants: Constants): string => {
  const define = Object.fromEntries(Object.entries(constants).map(([name, value]) => [name, JSON.stringify(value)]))
  // Without the `paths` of tsconfig.json, a page gets the built package, which is smaller.
  const { outputFiles } = buildSync({
    entryPoints: [file],
    tsconfigRaw: {},
    define,
    conditions: ['es2015', 'module'], // RxJS with native classes is smaller.
    bundle: true,
    minify: true,
    format: 'esm',
    write: false,
  })
  return outputFiles[0]!.text
}

/**
 * Serves the page in `folder`: its `index.html`, and `page.js` and `worker.js` with all that they import. Scripts may
 * use `constants`. Each is built once, at its first request.
 */
export const servePage = (folder: string, constants: Constants = {}): Server => {
  const scripts: Record<string, string> = {}
  return createServer(({ url }, res) => {
    if ((url === '/page.js' || url === '/worker.js') && existsSync(folder + url))
      res.setHeader('content-type', 'text/javascript; charset=utf-8').end((scripts[url] ??= scriptOf(folder + url, constants)))
    else res.setHeader('content-type', 'text/html; charset=utf-8').end(readFileSync(`${folder}/index.html`))
  })
}
