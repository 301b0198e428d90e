import { afterAll, expect, it } from '@jest/globals'
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'

/** A file with a planted fault for each kind of rule, and what the linter says. */
const faults = [
  ['streams/floating.ts', 'Promise.resolve(1)', 'no-floating-promises'],
  [
    'test/property.test.ts',
    "import * as fc from 'fast-check'\nfc.assert(fc.property(fc.nat(), (n) => n < 0))",
    'test/property.test.ts:2:1: Promises must be awaited',
  ],
  ['web/unsafe.ts', 'export const count: number = JSON.parse(document.title)', 'no-unsafe-assignment'],
  ['streams/needless.ts', '// oxlint-disable-next-line typescript/require-await\nexport {}', 'Unused oxlint-disable'],
  ['streams/any.ts', 'export type Anything = any', 'no-explicit-any'],
  ['src/impure.ts', 'export const drawn = Math.random()', 'src is pure'],
  ['streams/nested.ts', "import { one$ } from './clean.js'\none$.subscribe(() => one$.subscribe())", 'no-nested-subscribe'],
  ['test/same.test.ts', "import { it } from '@jest/globals'\nit('asserts nothing', () => undefined)", 'jest/expect-expect'],
  ['tools/unknown.js', 'missing()', 'no-undef'],
  ['streams/wide.ts', 'export   {}', 'Code style issues'],
] as const

const root = mkdtempSync(join(tmpdir(), 'rxraft-lint-'))
afterAll(() => rmSync(root, { recursive: true }))

const configs = ['package.json', '.prettierrc', '.oxlintrc.json', 'eslint.config.js', 'tsconfig.json', 'web/tsconfig.json']
for (const path of [...configs, 'tools/lint.js', 'tools/houseRules.js']) cpSync(path, join(root, path))
symlinkSync(resolve('node_modules'), join(root, 'node_modules'))
execFileSync('git', ['init', '--quiet'], { cwd: root })
for (const [path, text] of [...faults, ['streams/clean.ts', "import { of } from 'rxjs'\nexport const one$ = of(1)"] as const]) {
  mkdirSync(dirname(join(root, path)), { recursive: true })
  writeFileSync(join(root, path), `${text}\n`)
}

const lint = (...paths: ReadonlyArray<string>) => spawnSync(process.execPath, ['tools/lint.js', ...paths], { cwd: root, encoding: 'utf8' })

it('the linter finds a fault for each kind of rule', () => {
  const { status, stdout, stderr } = lint()
  for (const [, , says] of faults) expect(stdout + stderr).toContain(says)
  expect(status).toBe(1)
}, 120_000)

it('the linter checks only the given files', () => {
  expect(lint('streams/clean.ts')).toMatchObject({ status: 0 })
}, 120_000)
