import { expect, it } from '@jest/globals'
import { delay, NEVER, of, Subject, timer, VirtualTimeScheduler } from 'rxjs'
import { nodeId } from '../../../../src/raft/ids.js'
import type { StoreResult } from '../../../../src/products/store/log/replica.js'
import { createSubmitter } from '../../../../streams/products/store/dispatch/submit.js'

it('a result answers each waiting try of its batch, and no other batch of its session', () => {
  const result$ = new Subject<StoreResult>()
  const route$ = of({ leader: nodeId('n1'), term: 1 })
  const scheduler = new VirtualTimeScheduler()
  const submit = createSubmitter({ route$, restored$: NEVER, result$, send: () => undefined, resendMs: 100, scheduler })
  const batch = { session: 1, serial: 0, hash: 7 }
  const batches = { first: batch, retry: batch, otherHash: { ...batch, hash: 8 }, next: { ...batch, serial: 1 } }
  const answered: string[] = []
  for (const [name, key] of Object.entries(batches)) submit({ _tag: 'Reduce', ...key, commands: [] }).subscribe(() => answered.push(name))

  result$.next({ _tag: 'Answered', batch, result: { _tag: 'DifferentCommand' } })
  expect(answered).toEqual(['first', 'retry'])
  result$.next({ _tag: 'Answered', batch: batches.next, result: { _tag: 'DifferentCommand' } })
  expect(answered).toEqual(['first', 'retry', 'next'])
})

it.each([
  ['n2', [0, 5_100]],
  ['n1', [0, 1_100]],
])('a large batch is resent after its upload, which ends early if the leader is unreachable (%s is)', (peer, expected) => {
  const scheduler = new VirtualTimeScheduler(undefined, 6_000)
  const sentAt: number[] = []
  const submit = createSubmitter({
    route$: of({ leader: nodeId('n1'), term: 1 }),
    restored$: NEVER,
    result$: NEVER,
    unreachable$: of(nodeId(peer)).pipe(delay(1_000, scheduler)),
    uploadMs: () => 5_000,
    send: () => sentAt.push(scheduler.now()),
    resendMs: 100,
    scheduler,
  })
  submit({ _tag: 'Reduce', session: 1, serial: 0, commands: [] }).subscribe()
  scheduler.flush()
  expect(sentAt).toEqual(expected)
})

it.each([
  [10, [0, 320]],
  [2_000, [0, 4_300]],
  [4_000, [0, 5_100]],
])('the upload of a large batch also ends after two round trips, each of %d ms', (roundTripMs, expected) => {
  const scheduler = new VirtualTimeScheduler(undefined, 6_000)
  const sentAt: number[] = []
  const submit = createSubmitter({
    route$: of({ leader: nodeId('n1'), term: 1 }),
    restored$: NEVER,
    result$: NEVER,
    roundTrip$: timer(roundTripMs, scheduler),
    uploadMs: () => 5_000,
    send: () => sentAt.push(scheduler.now()),
    resendMs: 100,
    scheduler,
  })
  submit({ _tag: 'Reduce', session: 1, serial: 0, commands: [] }).subscribe()
  scheduler.flush()
  expect(sentAt.slice(0, 2)).toEqual(expected)
})
