import { afterEach, expect, it } from '@jest/globals'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePortBase, killAll, run, start } from './processes.js'

afterEach(killAll)

const keys = 4_000

it('a store on disk that began without shards is divided, and each backup meanwhile has each key once', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'rxraft-divide-'))
  const base = await freePortBase(3)
  const options = { cwd, env: { RXRAFT_PORT_BASE: String(base) } }
  const rxraft = async (args: string, stdin = ''): Promise<string> => {
    const { code, stdout, stderr } = await run(args.split(' '), { ...options, stdin })
    expect([code, code === 0 ? '' : stderr]).toEqual([0, ''])
    return stdout
  }
  const machines = (flags: string) => start(`start --log text --state disk ${flags}`.split(' '), options)

  const first = machines('--data old')
  await first.says(/ won term /)
  const lines = Array.from({ length: keys }, (_, i) => `${JSON.stringify({ key: `/büro/${i}`, value: 'x'.repeat(2_000) })}\n`)
  await rxraft('import -', lines.join(''))
  await first.kill('SIGTERM')

  const second = machines('--data old --shards /other/')
  await second.says(/group 2: serves its keys/)
  const told: string[] = []
  const dividing = rxraft('shards divide /büro/').then((text) => told.push(text))
  const counts: number[] = []
  while (told.length === 0) counts.push((JSON.parse(await rxraft('backup meanwhile --json')) as { keys: number }).keys)
  await dividing
  expect(new Set(counts)).toEqual(new Set([keys]))
  expect(told[0]).toMatch(/has copied [\d,]+ of 4,000 keys\n[^]*serves its keys\n[^]*has deleted its copy\ndone\n$/)
  await second.kill('SIGKILL')

  await rxraft(`restore meanwhile --id n1 --peers n1=127.0.0.1:${base + 101}/${base + 1} --data new/n1`)
  const restored = machines('--data new')
  await restored.says(/ won term /)
  expect(JSON.parse(await rxraft('backup restored --json'))).toMatchObject({ keys })
  await restored.kill('SIGKILL')
  await rm(cwd, { recursive: true })
}, 120_000)
