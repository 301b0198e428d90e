import { execFileSync } from 'node:child_process'
import { expect, it } from '@jest/globals'
import { buildSync } from 'esbuild'
import type { Cost } from '../../bench/cost/meter.js'

/* Without its compilers the engine allocates more. But it needs no warm-up, and the bytes do not depend on speed. */

it('a command allocates little, and hardly more beside tables that it does not touch', () => {
  const { outputFiles } = buildSync({
    entryPoints: ['bench/cost/single.ts'],
    bundle: true,
    packages: 'external',
    format: 'esm',
    target: 'es2022',
    write: false,
  })
  const bytesWith = (tables: number) => {
    const args = ['--jitless', '--input-type=module', '-', JSON.stringify({ tables, size: 1_000 })]
    return (JSON.parse(execFileSync(process.execPath, args, { input: outputFiles[0]!.text, encoding: 'utf8', stdio: 'pipe' })) as Cost)
      .bytes
  }
  const one = bytesWith(1)
  const thirty = bytesWith(30)
  expect(one).toBeLessThan(34_000)
  expect((thirty - one) / 29).toBeLessThan(400) // 280
}, 120_000)
