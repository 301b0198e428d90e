import { describe, expect, it } from '@jest/globals'
import { lateBytes, lostVotes } from '../harnesses/mutations/scenarios/lateOrLost.js'
import { slowClusters } from '../harnesses/mutations/scenarios/slowClusters.js'
import { memoryStorage } from '../../streams/storage/memory/memoryStorage.js'
import { cluster, leading, now, seen } from './cluster.js'

const ids = ['n1', 'n2', 'n3']
const seeds = [1, 2, 3, 4, 5, 6, 7, 8]

/** Starts a server for each disk, and runs until an entry is committed, or for a minute. */
const firstCommit = (seed: number, writeMs: ReadonlyArray<number>, tolerateSlowness: boolean) => {
  const warnings: string[] = []
  const { create, run, scheduler } = cluster({ seed, server: { tolerateSlowness }, wiring: { warn: (text) => warnings.push(text) } })
  const servers = writeMs.map((ms, i) => create(ids[i]!, { storage: memoryStorage(ids, { scheduler, writeMs: ms }) }))
  for (const server of servers) server.start()
  while (scheduler.now() < 60_000 && !servers.some(({ state$ }) => Number(now(state$)?.commitIndex) > 0)) run(100)
  return { ms: scheduler.now(), warnings }
}

describe('with tolerateSlowness', () => {
  it.each([
    [[350, 350], 5_000],
    [[350, 350, 350], 5_000],
    [[3_000, 3_000], 60_000],
    [[1, 3_000], 60_000],
    [[1, 3_000, 3_000], 60_000],
  ])('disks of %j ms commit within %d ms', (writeMs, limitMs) => {
    for (const seed of seeds) {
      const { ms, warnings } = firstCommit(seed, writeMs, true)
      expect(ms).toBeLessThan(limitMs)
      expect(warnings).toEqual([])
    }
  })

  it.each(seeds)('fast disks give the same elections after a long partition and a crash, seed %d', (seed) => {
    const rolesWith = (tolerateSlowness: boolean) => {
      const options = { seed, server: { tolerateSlowness }, storage: { writeMs: 5 }, network: { tellsEnds: seed % 2 === 0 } }
      const { servers, elect, network, run, scheduler } = cluster(options)
      const roles = servers.map(({ role$ }) => seen(role$, (role) => `${scheduler.now()} ${role}`))
      elect()
      for (const id of ids) network.isolate(id)
      run(60_000)
      network.heal()
      run(2_000)
      leading(servers).kill()
      run(2_000)
      return roles
    }
    expect(rolesWith(true)).toEqual(rolesWith(false))
  })

  it.each([1, 2])('a deposed leader that gets bytes confirms no read, and lost votes cause no wait, seed %d', async (seed) => {
    expect([await lateBytes.run(seed), await lostVotes.run(seed)]).toEqual([[], []])
  })

  it.each(seeds)('slow disks and thin links break no check of the simulator, seed %d', async (seed) => {
    expect(await slowClusters.run(seed)).toEqual([])
  })
})

it('without tolerateSlowness, a server whose votes come too late names that setting once', () => {
  const { ms, warnings } = firstCommit(1, [350, 350], false)
  expect(ms).toBe(60_000)
  expect(warnings).toEqual(Array(2).fill(expect.stringContaining('`tolerateSlowness: true`')))
})
