import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../..', import.meta.url))

export const entries = ['index', 'core', 'kv', 'node', 'testing', 'lab', 'sinks', 'etcd', 'store', 'ws', 'react', 'level'] as const
export type Entry = (typeof entries)[number]

export const importedAs = (entry: Entry): string => (entry === 'index' ? 'rxraft' : `rxraft/${entry}`)
export const sourceOf = (entry: Entry): string => `${root}streams/${entry}.ts`

const compilerOptions = {
  module: 'esnext',
  moduleResolution: 'bundler',
  moduleDetection: 'force',
  target: 'es2022',
  lib: ['es2023', 'esnext.temporal'],
  types: ['node'],
  strict: true,
  noEmit: true,
  skipLibCheck: true,
}

/**
 * The compiler's errors in each text: `name:line message`. The texts become files, for the compiler that builds the
 * package: it is several times as fast as the one with an API.
 */
export const typeErrors = (texts: ReadonlyMap<string, string>, checkout = root): ReadonlyArray<string> => {
  const folder = mkdtempSync(join(tmpdir(), 'rxraft-types-'))
  try {
    symlinkSync(join(checkout, 'node_modules'), join(folder, 'node_modules'))
    const names = [...texts.keys()]
    // By number, because some names differ only in case.
    const files = names.map((_, i) => `${i}.ts`)
    for (const [i, name] of names.entries()) writeFileSync(join(folder, files[i]!), texts.get(name)!)
    const prelude = join(checkout, 'test/examples/prelude.d.ts')
    const paths = Object.fromEntries(entries.map((entry) => [importedAs(entry), [join(checkout, `streams/${entry}.ts`)]]))
    writeFileSync(
      join(folder, 'tsconfig.json'),
      JSON.stringify({ compilerOptions: { ...compilerOptions, paths }, files: [...files, prelude] }),
    )
    const compiler = join(checkout, 'node_modules/@typescript/native/bin/tsc')
    const { stdout, stderr } = spawnSync(process.execPath, [compiler, '-p', '.', '--pretty', 'false'], { cwd: folder, encoding: 'utf8' })
    const errors = [...stdout.matchAll(/^(\d+)\.ts\((\d+),\d+\): error (.*)$/gm)]
    if (errors.length === 0 && stdout + stderr !== '') throw new Error(stdout + stderr)
    return errors.map(([, file, line, message]) => `${names[Number(file)]!}:${line!} ${message!.slice(0, 300)}`)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
