import { expect, it } from '@jest/globals'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { harmless } from './harmless.js'

interface Report {
  readonly paths: Readonly<Record<string, { readonly mutants: number; readonly score: number; readonly survivors: ReadonlyArray<string> }>>
}
interface Run {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}
const run = (...asked: ReadonlyArray<string>): Promise<Run> =>
  new Promise((resolve) => {
    const command = execFile(
      process.execPath,
      ['tools/unbuilt.js', 'test/harnesses/mutationScore/main.ts', ...asked],
      { cwd: fileURLToPath(new URL('../../..', import.meta.url)) },
      (_, stdout, stderr) => resolve({ code: command.exitCode!, stdout, stderr }),
    )
  })

it('the score counts the mutants that tests notice, and lists the others', async () => {
  const noticed = 'streams/base/tls/credentialFiles.ts'
  const unseen = 'src/raft/quorum.ts'
  const { code, stdout } = await run(noticed, unseen, '--tests', 'test/base/tls', '--mutants', '3', '--json')
  const { paths } = JSON.parse(stdout) as Report
  expect(paths[noticed]).toMatchObject({ mutants: 3, score: 100, survivors: [] })
  expect(paths[unseen]).toMatchObject({ mutants: 3, score: 0, survivors: { length: 3 } })
  expect(code).toBe(1)
}, 120_000)

it('a path without source is an error', async () => {
  expect(await run('src/paxos')).toMatchObject({ code: 2, stderr: 'error: src/paxos is no source of src or streams\n' })
})

it('each survivor that makes no difference names files that exist', () => {
  const files = harmless().flatMap(({ files }) => files)
  expect(files.length).toBeGreaterThan(30)
  expect(files.filter((file) => !existsSync(file))).toEqual([])
})
