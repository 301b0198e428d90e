import { existsSync, readFileSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build, stop } from 'esbuild'

/** The programs that a module starts as processes. It names them as files beside itself, such as `'child.js'`. */
const programsOf = (path) =>
  [...readFileSync(path, 'utf8').matchAll(/(?<!from |import\()'(?:\.\/)?(\w+)\.js'/g)]
    .map(([, name]) => join(dirname(path), `${name}.ts`))
    .filter((program) => existsSync(program))

/** Bundles a program of the repository, and those that it starts, and runs it in this process. It needs no build. */
export const runTypeScript = async (main) => {
  const outdir = `dist-unbuilt-${process.pid}`
  process.once('exit', () => rmSync(outdir, { recursive: true, force: true }))
  // The `paths` of tsconfig.json would bundle the source instead.
  const external = ['rxraft']
  const options = {
    outdir,
    external,
    entryNames: '[name]',
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    logLevel: 'error',
  }
  const { metafile } = await build({ ...options, entryPoints: [main], metafile: true })
  const programs = Object.keys(metafile.inputs)
    .filter((path) => /^(bench|test)\//.test(path))
    .flatMap(programsOf)
  if (programs.length > 0) await build({ ...options, entryPoints: [...new Set(programs)] })
  await stop()
  await import(pathToFileURL(join(outdir, basename(main).replace(/\.\w+$/, '.js'))).href)
}
