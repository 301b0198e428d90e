import { expect, it } from '@jest/globals'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { LeaseTimes } from '../../../../streams/products/kv/server/leaseTimes.js'

const hourMs = 3_600_000

it('forgets a revoked lease within a minute, and ends a long one on time', () => {
  const scheduler = new VirtualScheduler()
  const leases = new Map(['revoked', 'kept'].map((id) => [id, { value: { ttlMs: hourMs, leftMs: null } }]))
  const lookedAt: string[] = []
  const get = (id: string) => (lookedAt.push(id), leases.get(id))
  const store = () => ({ leases: { leases: { get, inOrderOfUse: () => ({ entries: [] }) } } }) as never
  const ends: unknown[] = []
  const end = (id: string) => void ends.push([id, scheduler.now(), leases.delete(id)])
  const times = new LeaseTimes({ store, scheduler, graceMs: 1_000, end })
  for (const id of leases.keys()) times.begin(id as never)
  leases.delete('revoked')
  scheduler.schedule(() => void lookedAt.splice(0), 60_100)
  scheduler.runUntil(2 * hourMs)
  expect([lookedAt.includes('revoked'), ends]).toEqual([false, [['kept', hourMs, true]]])
})
