import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { anonymous } from '../../../src/products/kv/command.js'
import { key } from '../../../src/products/service/key.js'
import { flightRecorder } from '../../../streams/replica/recorder/flightRecorder.js'
import { headIn, repeat } from '../../../streams/replica/recorder/recorded.js'
import { contentsOf, filesIn } from '../../../streams/replica/recorder/ring.js'
import { machinesOf } from '../../products/kv/shards/cluster.js'

let directory: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'rxraft-steps-'))
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

/** The recorder never waits for the disk, so the test does. */
const files = async () => {
  do await setImmediate()
  while (process.getActiveResourcesInfo().includes('FSReqCallback'))
}

/** A machine with three groups, of which one has all the work. */
it('all groups of a machine are recorded, in the disk budget of one server', async () => {
  const warnings: string[] = []
  const maxBytes = 1 << 20
  const { start, run, server, leaderOf, scheduler } = machinesOf(['n1', 'n2', 'n3'])
  start('n2')
  start('n3')
  start('n1', ['n1', 'n2', 'n3'], (machine) =>
    flightRecorder(machine, { directory, maxBytes, scheduler }).subscribe((warning) => warnings.push(warning)),
  )
  run(3_000)
  server('n1').divide('/a/')
  run(5_000)
  for (let i = 0; i < 1_500; i++) {
    const leader = server(leaderOf(2)!).server(2)!
    for (let n = 0; n < 20; n++)
      leader.submit({ caller: anonymous, command: { _tag: 'Put', key: key('/a/b'), value: new Uint8Array(i % 100), prevKv: false } })
    run(20)
    if (i % 50 === 0) await files()
  }
  server('n1').kill()
  await files()

  expect(warnings).toEqual([])
  expect(filesIn(directory).reduce((sum, { path }) => sum + statSync(path).size, 0)).toBeLessThanOrEqual(maxBytes)
  const covered = new Map<number, { readonly from: number; readonly until: number }>()
  for (const file of contentsOf(directory)) {
    const { group, at } = headIn(file)!
    let until = at
    expect(repeat(file, (step) => (until = step.at))).toBeNull()
    covered.set(group!, { from: Math.min(at, covered.get(group!)?.from ?? at), until })
  }
  expect([...covered.keys()].sort()).toEqual([0, 1, 2])
  for (const { until } of covered.values()) expect(until).toBeGreaterThan(37_000)
  // The group with the work covers less. The others have everything since then, and more.
  expect(covered.get(2)!.from).toBeGreaterThan(Math.max(covered.get(0)!.from, covered.get(1)!.from))
})
