import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { concatMap, defer, forkJoin, from, type Observable, type ObservedValueOf, of } from 'rxjs'
import { json, ProposalError, ReducerError, scanMachine, type ScanServer } from '../../streams/index.js'
import { decline, DispatchError, slice } from '../../streams/store.js'
import { endOf } from '../../streams/testing/runtime/process.js'
import { record } from '../products/kv/server/cluster.js'
import { scanCluster } from '../scan/cluster.js'
import { running } from '../products/store/cluster.js'

type Same<A, B> = [A, B] extends [B, A] ? true : false
type EventOf<Call> = Call extends Observable<infer Event> ? Event : never

const { signal } = new AbortController()
const seat = slice({
  name: 'seat',
  initial: '',
  reducers: (reducer) => ({ booked: reducer(t.string, (holder, name) => (holder === '' ? name : decline('taken'))) }),
})

const scan = () => {
  const { deploy, servers, run } = scanCluster()
  deploy({ stateMachine: scanMachine((sum: number, n: number) => (n < 0 ? decline('negative') : sum + n), 0) })
  return { server: servers[0] as unknown as ScanServer<number, number, number>, run }
}

describe('`await call`', () => {
  it.each<[string, (server: ReturnType<typeof scan>['server']) => PromiseLike<unknown> & { result(): Promise<unknown> }]>([
    ['propose', (server) => server.propose(1)],
    ['propose with a signal', (server) => server.propose(1, { signal })],
    ['propose with a key', (server) => server.propose(1, { idempotencyKey: 'a' })],
    ['readIndex', (server) => server.readIndex()],
    ['readIndex with a signal', (server) => server.readIndex({ signal })],
    ['readValue', (server) => server.readValue()],
    ['read$', (server) => server.read$(() => 'read')],
    ['changeMembership', (server) => server.changeMembership({ remove: ['n3'] })],
    ['transferLeadership', (server) => server.transferLeadership('n2')],
  ])('gives the result of %s', async (_, begin) => {
    const { server, run } = scan()
    const call = begin(server)
    run(2_000)
    expect(await call).toEqual(await call.result())
  })

  it('waits for a dispatch, and rejects if that is declined', async () => {
    const { leader, run } = running({ seat })
    const book = async (name: string): Promise<string> => `booked at ${await leader().dispatch(seat.booked(name))}`
    const ends = Promise.allSettled([book('ann'), book('ben')])
    await Promise.resolve()
    run(300)
    expect(await ends).toMatchObject([{ value: expect.stringMatching(/booked at \d+$/) }, { reason: expect.any(DispatchError) }])
  })

  it('rejects as `result()` does', async () => {
    const { deploy, servers, run } = scanCluster()
    deploy({ codec: json(), forwardProposals: false })
    const declining = scan()
    const ends = Promise.allSettled([servers[1]!.propose(1), declining.server.propose(-1)])
    run(200)
    declining.run(200)
    expect(await ends).toMatchObject([{ reason: expect.any(ProposalError) }, { reason: expect.any(ReducerError) }])
  })

  it('has the type of the result', async () => {
    const { server, run } = scan()
    const call = server.propose(2)
    run(200)
    const results = [await call, ...(await Promise.all([call])), await call.then((sum) => sum + 1)] as const
    const isTyped: Same<[typeof results, Awaited<typeof call>], [readonly [number, number, number], number]> = true
    expect([results, isTyped]).toEqual([[2, 2, 3], true])
  })
})

it('a visit of a simulation may return a call that is declined', async () => {
  const { leader, run } = running({ seat })
  const calls = ['ann', 'ben'].map((name) => leader().dispatch(seat.booked(name)))
  run(300)
  await expect(endOf(calls)).resolves.toBeUndefined()
})

it('a call stays an Observable of its events for RxJS, also in the types', () => {
  const { server, run } = scan()
  const { leader, run: runStore } = running({ seat })
  const [proposal, dispatched] = [server.propose(1), leader().dispatch(seat.booked('ann'))]
  const streams = [
    from(proposal),
    defer(() => proposal),
    of(1).pipe(concatMap(() => proposal)),
    server.whileLeading(() => proposal),
  ] as const
  const joined = forkJoin([dispatched])
  const seen = [...streams, joined].map((stream$) => record<unknown>(stream$))
  run(200)
  runStore(300)
  expect(seen.map(({ values }) => values.flat().at(-1))).toMatchObject([...streams.map(() => ({ _tag: 'Applied' })), { _tag: 'Reduced' }])
  const isTyped: [
    Same<EventOf<(typeof streams)[number]>, EventOf<typeof proposal>>,
    Same<ObservedValueOf<typeof joined>, [EventOf<typeof dispatched>]>,
  ] = [true, true]
  expect(isTyped).toEqual([true, true])
})
