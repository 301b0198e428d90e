import { expect, it } from '@jest/globals'
import { BehaviorSubject, NEVER, VirtualTimeScheduler, of } from 'rxjs'
import type { EtcdContext } from '../../../../streams/products/kv/etcd/context.js'
import { protobuf } from '../../../../streams/products/kv/etcd/grpc.js'
import { requiringLeader } from '../../../../streams/products/kv/etcd/requireLeader.js'

it('a call that wants a leader begins only in the first second without one, and ends after three seconds without one; no other call does', () => {
  const scheduler = new VirtualTimeScheduler()
  const leader$ = new BehaviorSubject<string | null>('n1')
  const method = requiringLeader({ server: { raft: { leader$ } }, scheduler } as unknown as EtcdContext)(() => NEVER)
  const ends: string[] = []
  const call = (): void => {
    for (const headers of [{ hasleader: 'true' }, {}])
      method(NEVER, { headers, paused$: NEVER, reserve: () => of(undefined), codec: protobuf }).subscribe({
        error: (error: unknown) => ends.push(`${(error as Error).message} at ${scheduler.now()}`),
      })
  }
  call()
  leader$.next(null)
  scheduler.schedule(() => leader$.next('n2'), 2_000)
  scheduler.schedule(() => leader$.next(null), 5_000)
  scheduler.schedule(call, 5_900)
  scheduler.schedule(call, 6_000)
  scheduler.flush()
  expect(ends).toEqual([6_000, 8_000, 8_000].map((ms) => `etcdserver: no leader at ${ms}`))
})
