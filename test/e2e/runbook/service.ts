import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { build } from 'esbuild'

/** The files of a service in TypeScript, by their names. */
type Files = Readonly<Record<string, string>>

const inProject = async <A>(files: Files, work: (folder: string) => A | Promise<A>): Promise<A> => {
  const folder = mkdtempSync(join(tmpdir(), 'rxraft-service-'))
  try {
    symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
    mkdirSync(join(folder, 'src/node_modules'), { recursive: true })
    symlinkSync(resolve('.'), join(folder, 'src/node_modules/rxraft'))
    for (const [name, text] of Object.entries({ ...files, 'package.json': '{ "type": "module" }' }))
      writeFileSync(join(folder, 'src', name), text)
    return await work(join(folder, 'src'))
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** What the compiler says about the files, with the types of the built package. */
export const compilerOutput = (files: Files): Promise<string> =>
  inProject(files, (cwd) => {
    const flags = '--strict --noEmit --skipLibCheck --allowImportingTsExtensions --module nodenext --types node'.split(' ')
    const compiler = resolve('node_modules/@typescript/native/bin/tsc')
    const { stdout, stderr } = spawnSync(process.execPath, [compiler, ...flags, ...Object.keys(files)], { cwd, encoding: 'utf8' })
    return stdout + stderr
  })

/** `server.ts` with all its packages but rxraft, as one file that the user of a service can read. */
export const bundled = (files: Files): Promise<string> =>
  inProject(files, async (folder) => {
    const { outputFiles } = await build({
      entryPoints: [join(folder, 'server.ts')],
      bundle: true,
      write: false,
      platform: 'node',
      format: 'esm',
      external: ['rxraft'],
      banner: { js: "const require = (await import('node:module')).createRequire(import.meta.url)" },
    })
    return outputFiles[0]!.text
  })
