import { expect, it } from '@jest/globals'
import { Subject } from 'rxjs'
import type { Raft } from '../../../../streams/server/createRaft.js'
import type { Metrics } from '../../../../streams/server/metrics/metrics.js'
import { SharedQuota } from '../../../../streams/products/kv/shards/sharedQuota.js'

it('a group counts the files of the other groups of its machine, until they stop', () => {
  const quota = new SharedQuota(() => 1_000)
  const [, second] = [0, 2].map((group) => {
    const metrics$ = new Subject<Partial<Metrics>>()
    quota.counting(group, { metrics$ } as unknown as Raft).subscribe()
    metrics$.next({ storageBytes: 100 + group, snapshotBytes: 20, logBytes: 10 })
    return metrics$
  })
  expect([quota.beside(0), quota.beside(2)]).toEqual([1_132, 1_130])
  second!.complete()
  expect(quota.beside(0)).toBe(1_000)
})
