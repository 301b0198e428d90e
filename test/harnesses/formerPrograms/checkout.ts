import { execFileSync } from 'node:child_process'
import { cpSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { buildSync } from 'esbuild'
import { entries } from '../../examples/typeErrors.js'
import { commitOf } from '../../releases/commits.js'

const entryFiles = entries.map((entry) => `streams/${entry}.ts`)

/** Unpacks a release into an empty folder, and makes each of its entry points lead to the present build. */
export const unpackOverBuild = (commit: string, folder: string): void => {
  execFileSync('tar', ['-x', '-C', folder], { input: execFileSync('git', ['archive', commitOf(commit)], { maxBuffer: 1 << 30 }) })
  symlinkSync(resolve('node_modules'), join(folder, 'node_modules'))
  for (const name of ['dist', 'bin', 'package.json']) cpSync(name, join(folder, name), { recursive: true })
  for (const entry of entries) writeFileSync(join(folder, `streams/${entry}.ts`), `export * from '../dist/esm/streams/${entry}.js'\n`)
}

/** The tests that load the library, and only by its entry points. Those of `test/e2e/` would build their own source. */
export const publicTestsIn = (folder: string): ReadonlyArray<string> => {
  const tests = ['test', 'marbles']
    .flatMap((top) => readdirSync(join(folder, top), { recursive: true, encoding: 'utf8' }).map((name) => `${top}/${name}`))
    .filter((path) => path.endsWith('.test.ts') && !path.startsWith('test/e2e/'))
  const { inputs } = buildSync({
    stdin: { contents: tests.map((path) => `import './${path}'`).join('\n'), resolveDir: folder },
    absWorkingDir: folder,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    external: ['../dist/*'],
    metafile: true,
    write: false,
    logLevel: 'error',
  }).metafile
  return tests.filter((test) => {
    const loaded = new Set([test])
    for (const file of loaded) for (const { path } of inputs[file]?.imports ?? []) loaded.add(path)
    const ofLibrary = [...loaded].filter((path) => /^(src\/|streams\/|cli\/|rxraft)/.test(path))
    return ofLibrary.length > 0 && ofLibrary.every((path) => path.startsWith('rxraft') || entryFiles.includes(path))
  })
}

/** The projects that compile the examples. It writes one for those that have none. */
export const exampleProjectsIn = (folder: string): ReadonlyArray<string> => {
  writeFileSync(join(folder, 'tsconfig.examples.json'), JSON.stringify({ extends: './tsconfig.json', include: ['examples'] }))
  return ['tsconfig.examples.json', 'examples/tickets', 'examples/tracker']
}
