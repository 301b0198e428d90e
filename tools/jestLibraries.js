/**
 * Jest loads every module anew for each test file, and rxjs and fp-ts have more than 300 modules. So tests get each of
 * them as one file.
 */
import { existsSync, renameSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'

const require = createRequire(import.meta.url)
const root = fileURLToPath(new URL('..', import.meta.url))

/** Another run of Jest may read the file meanwhile, so it appears as a whole. */
const createOnce = (path, write) => {
  if (existsSync(path)) return
  write(`${path}.${process.pid}`)
  renameSync(`${path}.${process.pid}`, path)
}

/** Bundles the entries of a library together, because they share state. Returns a pattern and a file for each. */
const bundleLibrary = (name, ...subpaths) => {
  const entries = [name, ...subpaths.map((subpath) => `${name}/${subpath}`)]
  const folder = `${root}node_modules/.cache/rxraft/${name}-${require(`${name}/package.json`).version}`
  const contents = entries.map((entry) => `exports['${entry}'] = () => require('${entry}')`).join('\n')
  createOnce(`${folder}/bundle.cjs`, (outfile) =>
    buildSync({ stdin: { contents, resolveDir: root }, bundle: true, platform: 'node', outfile }),
  )
  return entries.map((entry) => {
    const file = `${folder}/${entry.replaceAll('/', '-')}.cjs`
    createOnce(file, (path) => writeFileSync(path, `module.exports = (0, require('./bundle.cjs')['${entry}'])()\n`))
    return [`^${entry}$`, file]
  })
}

/** For `moduleNameMapper`. io-ts imports `fp-ts/lib/Either`. */
export const bundledLibraries = Object.fromEntries([...bundleLibrary('rxjs', 'testing', 'fetch'), ...bundleLibrary('fp-ts', 'lib/Either')])
