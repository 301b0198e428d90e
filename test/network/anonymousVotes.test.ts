import { afterEach, expect, it, jest } from '@jest/globals'
import { from, map } from 'rxjs'
import { createRaft, memoryNetwork, memoryStorage, type Network, utf8, VirtualScheduler } from '../../streams/index.js'

afterEach(() => void jest.restoreAllMocks())

it.each([
  { storages: true, network: false, reports: 2 },
  { storages: true, network: true, reports: 0 },
  { storages: false, network: false, reports: 0 },
])('incarnations in storages: $storages, in the network: $network. $reports servers report it, once', ({ storages, network, reports }) => {
  const warn = jest.spyOn(console, 'warn').mockReturnValue()
  const scheduler = new VirtualScheduler()
  const wires = memoryNetwork({ scheduler })
  const ids = ['n1', 'n2']
  const reasons: string[] = []
  for (const [i, id] of ids.entries()) {
    const link: Network = (...given) =>
      from(wires.join(id)(...given)).pipe(map((event) => (network ? event : { ...event, incarnation: null })))
    const storage = memoryStorage(ids, storages ? { incarnation: String(i).repeat(32) } : {})
    const server = createRaft({ id, network: link, storage, codec: utf8, scheduler })
    server.rejected$.subscribe(({ reason }) => reasons.push(reason))
    server.start()
  }
  scheduler.runUntil(60_000)
  expect(reasons).toEqual(Array(reports).fill(expect.stringContaining('came without an incarnation')))
  expect(warn).toHaveBeenCalledTimes(reports)
})
