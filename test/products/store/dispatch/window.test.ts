import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { type Incarnation, nodeId } from '../../../../src/raft/ids.js'
import { votersOnly, withIncarnations } from '../../../../src/raft/state/configuration.js'
import { oldestPeerVersion } from '../../../../src/raft/state/version.js'
import { emptyOutbox, type OutboxEvent, type OutboxState, type QueuedCommand } from '../../../../src/products/store/dispatch/outbox.js'
import { stepWindow } from '../../../../src/products/store/dispatch/window.js'
import type { ReceivedBatch } from '../../../../src/products/store/lead/inflight.js'
import { initialLeadState, type LeadEvent, stepLead } from '../../../../src/products/store/lead/step.js'
import { poisonProblem } from '../../../../src/products/store/log/attempts.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { type Command, slice } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { distantWrites } from '../../../harnesses/mutations/scenarios/distantWrites.js'
import { record } from '../../kv/server/cluster.js'
import { seededRandom } from '../../../virtualTime.js'
import { ids } from '../cluster.js'
import { diary, distantCluster, runningDistant } from '../distantCluster.js'

type Cluster = ReturnType<typeof distantCluster>
type Replica = ReturnType<Cluster['leader']>

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1)
const tagsOf = (ends: ReadonlyArray<ReadonlyArray<{ readonly _tag: string }>>) => ends.map(([end]) => end?._tag)

/** Dispatches the numbers from 1 on, one each 10 ms. */
const steadily = ({ run }: Cluster, at: Replica, count: number, commandOf: (n: number) => Command = diary.noted) =>
  upTo(count).map((n) => {
    const { values } = record(at.dispatch(commandOf(n)))
    run(10)
    return values
  })

/** The times that commands take, if 200 a second come at random moments. */
const latencies = ({ scheduler, run }: Cluster, at: Replica, forMs: number): number[] => {
  const random = seededRandom(7)
  const found: number[] = []
  const call = (): void => {
    const since = scheduler.now()
    at.dispatch(diary.noted(0)).subscribe(() => found.push(scheduler.now() - since))
  }
  for (let ms = 0; ms < forMs; ms -= 5 * Math.log(1 - random())) scheduler.schedule(call, Math.ceil(ms))
  run(forMs + 3_000)
  return found
}

const median = (values: ReadonlyArray<number>): number => values.toSorted((a, b) => a - b)[values.length >> 1]!
const countAhead = ({ sent }: Cluster): number => sent.filter(({ oldest }) => oldest !== undefined).length

describe('with a round trip of 40 ms', () => {
  it('a write takes 50 ms at the leader, and 92 ms at a follower', () => {
    const cluster = runningDistant(40)
    expect(median(latencies(cluster, cluster.leader(), 2_000))).toBeLessThanOrEqual(50)
    expect(median(latencies(cluster, cluster.followers()[0]!, 2_000))).toBeLessThanOrEqual(92)
  })

  it('a replica sends four batches in a round trip, and has at most ten in flight', () => {
    const cluster = runningDistant(40)
    cluster.link.delayMs = () => Infinity
    for (const n of upTo(200)) {
      record(cluster.followers()[0]!.dispatch(diary.noted(n)))
      cluster.run(1)
    }
    expect(cluster.sent.map(({ commands }) => commands.length)).toEqual([1, 9, ...Array<number>(8).fill(10)])
  })

  it('an import sends no batch ahead', () => {
    const cluster = runningDistant(40)
    const follower = cluster.followers()[0]!
    for (const n of upTo(3_000)) follower.dispatch(diary.declined(n))
    cluster.run(1_000)
    expect([cluster.sent.length, countAhead(cluster)]).toEqual([3, 0])
  })

  it('nor does a large command follow a small one', () => {
    const cluster = runningDistant(40)
    steadily(cluster, cluster.followers()[0]!, 2, (n) => diary.written('x'.repeat(n === 1 ? 1 : 300_000)))
    cluster.run(1_000)
    expect([cluster.sent.length, countAhead(cluster)]).toEqual([2, 0])
  })

  it('the optimistic state has each command once', () => {
    const cluster = runningDistant(40)
    const follower = cluster.followers()[0]!
    const shown = record(follower.optimistic$).values
    steadily(cluster, follower, 30)
    cluster.run(500)
    for (const { diary } of shown) expect(diary.numbers).toEqual(upTo(diary.numbers.length))
  })

  it.each(upTo(3))('commands apply once and in order under faults: seed %d', (seed) => {
    expect(distantWrites.run(seed)).toEqual([])
  })
})

describe('one batch is in flight', () => {
  it.each([2, 8])('with a round trip of %d ms', (roundTripMs) => {
    const cluster = runningDistant(roundTripMs)
    latencies(cluster, cluster.followers()[0]!, 500)
    expect(countAhead(cluster)).toBe(0)
  })

  it.each([
    ['the follower has', 40, ['n2']],
    ['the others have', 40, ['n1', 'n3']],
    ['all have', 40, ids],
    ['the follower has', 12, ['n2']],
    ['the others have', 10, ['n1', 'n3']],
    ['all have', 5, ids],
  ])('if the replicas are near, and %s turns of %d ms from the start', (_, leastMs, busy) => {
    const cluster = distantCluster(2)
    const random = seededRandom(3)
    for (const id of busy)
      cluster.scheduler.schedule(function () {
        const turnMs = leastMs + Math.floor(2 * random())
        cluster.freeze(id, turnMs)
        this.schedule(undefined, turnMs + 2)
      })
    for (const id of ids) cluster.start(id, { electionPriority: id === 'n1' ? 100 : 0 })
    cluster.run(15_000)
    expect(latencies(cluster, cluster.store('n2'), 500).length).toBeGreaterThan(50)
    expect(countAhead(cluster)).toBe(0)
  })

  it('while a member may have the last release, and commands go on meanwhile', () => {
    const cluster = distantCluster(40)
    const members = ids.map((id, i) => ({ id: nodeId(id), incarnation: String(i).padStart(32, '0') as Incarnation }))
    const configuration = withIncarnations({ ...votersOnly(ids.map(nodeId)), version: oldestPeerVersion }, members)
    const start = ({ id, incarnation }: (typeof members)[number]) =>
      cluster.start(id, { storage: memoryStorage(configuration, { incarnation }) })
    members.slice(0, 2).forEach(start)
    cluster.run(6_000)
    const follower = cluster.followers()[0]!
    expect([latencies(cluster, follower, 500).length > 50, countAhead(cluster)]).toEqual([true, 0])
    start(members[2]!)
    cluster.run(3_000)
    latencies(cluster, follower, 500)
    expect(countAhead(cluster)).toBeGreaterThan(20)
  })

  it.each([
    ['neither command', undefined, undefined, ['SendAhead']],
    ['the command in flight', 1, undefined, []],
    ['the next command', undefined, 1, []],
  ])('unless no command is bound to a term: %s is', (_, first, second, expected) => {
    const context = { version: 1, appliedIndex: 0, maxPending: 10, maxCommandBytes: 1_000 }
    const commandOf = (place: number, term?: number) => ({ place, term, command: null, bytes: 1, since: 1 })
    const events: ReadonlyArray<OutboxEvent<QueuedCommand>> = [
      { _tag: 'Dispatched', command: commandOf(0, first), context },
      { _tag: 'Gathered', context },
      { _tag: 'Answered', result: { _tag: 'Registered', session: 1 }, mayBeApplied: false, context },
      { _tag: 'Dispatched', command: commandOf(1, second), context },
    ]
    const sending = events.reduce<OutboxState<QueuedCommand>>((state, event) => stepWindow(state, event)[0], emptyOutbox)
    expect(stepWindow(sending, { _tag: 'Paced', context })[1].map(({ _tag }) => _tag)).toEqual(expected)
  })
})

describe('the batches behind the first one', () => {
  it('wait for it if it is lost, although it would change nothing', () => {
    const cluster = runningDistant(40)
    const follower = cluster.followers()[0]!
    cluster.link.delayMs = () => (cluster.sent.length === 1 ? Infinity : 0)
    const ends = steadily(cluster, follower, 5, (n) => (n === 1 ? diary.declined(n) : diary.noted(n)))
    cluster.run(200)
    expect(cluster.leader().getState().diary.numbers).toEqual([])
    cluster.run(500)
    expect(tagsOf(ends)).toEqual(['Declined', 'Reduced', 'Reduced', 'Reduced', 'Reduced'])
  })

  it('wait at the leader if they overtake it, and are not sent again', () => {
    const cluster = runningDistant(40)
    const follower = cluster.followers()[0]!
    cluster.link.delayMs = () => (cluster.sent.length === 1 ? 25 : 0)
    steadily(cluster, follower, 5)
    cluster.run(100)
    expect([follower.getState().diary.numbers, cluster.sent.length]).toEqual([upTo(5), 5])
  })

  it('are reduced right after it if they have overtaken it in the queue of the leader', () => {
    const cluster = runningDistant(40)
    const applied = internalsOfStore(cluster.leader()).replica$.value
    const session = applied.clients.sessions.oldest()!.name
    const requestAt = (serial: number): ReceivedBatch => ({
      from: 'n2',
      text: '',
      batch: { _tag: 'Reduce', session, serial, hash: 0, commands: [diary.noted(0)], oldest: 1 },
    })
    const entry = { request: requestAt(1), id: 'a', chunks: [Uint8Array.of(0)], after: applied, footprint: 0 }
    const events: ReadonlyArray<LeadEvent> = [
      ...[3, 2, 1].map((n): LeadEvent => ({ _tag: 'Requested', request: requestAt(n) })),
      { _tag: 'Applied', applied },
      { _tag: 'Reduced', entries: [{ ...entry, reduced: { ...applied, batch: entry.request.batch, results: [] } }], rest: [] },
    ]
    const { phase } = events.reduce((state, event) => stepLead(state, event)[0], initialLeadState(1_000))
    expect(phase).toEqual({ _tag: 'Reducing', requests: [requestAt(2), requestAt(3)] })
  })

  it('catch up after its loss, which delays no later command', () => {
    const cluster = runningDistant(40)
    cluster.link.delayMs = () => (cluster.sent.length === 5 ? Infinity : 0)
    expect(Math.max(...latencies(cluster, cluster.followers()[0]!, 1_500).slice(-100))).toBeLessThan(110)
  })

  it('wait again if it is split', () => {
    const cluster = runningDistant(40)
    const follower = cluster.followers()[0]!
    const heavy = upTo(8).map((n) => record(follower.dispatch(diary.heavy(n - 8))).values)
    cluster.run(1)
    const light = steadily(cluster, follower, 20)
    cluster.run(2_000)
    expect(new Set(tagsOf([...heavy, ...light]))).toEqual(new Set(['Reduced']))
    expect(follower.getState().diary.numbers).toEqual(upTo(28).map((n) => n - 8))
  })

  it('get a new session with it if theirs has expired', () => {
    const cluster = runningDistant(40)
    const follower = cluster.followers()[0]!
    internalsOfStore(cluster.leader()).execute({ _tag: 'Expire', unusedSince: 1e9, limit: 1e9 }).subscribe()
    steadily(cluster, follower, 20)
    cluster.run(1_000)
    expect(follower.getState().diary.numbers).toEqual(upTo(20))
  })

  it.each([
    ['get their outcomes', false, 'Reduced'],
    ['end as Indeterminate with it if their session has expired', true, 'Indeterminate'],
  ])('%s, when a snapshot hides their entries', (_, expires, tag) => {
    const cluster = runningDistant(40, { snapshots: { everyEntries: 5 } })
    const [follower, leader] = [cluster.followers()[0]!, cluster.leader()]
    for (const id of ids) cluster.network.cutOneWay(id, follower.id)
    const ends = steadily(cluster, follower, 5)
    cluster.run(100)
    if (expires) internalsOfStore(leader).execute({ _tag: 'Expire', unusedSince: 1e9, limit: 1e9 }).subscribe()
    steadily(cluster, leader, 100, (n) => diary.declined(n))
    cluster.network.heal()
    cluster.run(5_000)
    expect([countAhead(cluster) > 0, tagsOf(ends), follower.getState().diary.numbers]).toEqual([true, Array(5).fill(tag), upTo(5)])
  })

  it('may be applied when their command is aborted, so that ends as Indeterminate', () => {
    const cluster = runningDistant(40)
    const follower = cluster.followers()[0]!
    const abort = new AbortController()
    steadily(cluster, follower, 1)
    const { values } = record(follower.dispatch(diary.noted(2), { signal: abort.signal }))
    cluster.run(10)
    abort.abort()
    cluster.run(500)
    expect([tagsOf([values]), follower.getState().diary.numbers]).toEqual([['Indeterminate'], [1, 2]])
  })

  it('have attempt markers of their own, so a poison command among them costs no more leaders than usual', () => {
    const cluster = distantCluster(40)
    let lost = 0
    const start = (id: string): void => {
      const strike = (): void => {
        lost++
        cluster.crash(id)
        cluster.scheduler.schedule(() => start(id), 50)
      }
      const deadly = slice({
        name: 'diary',
        initial: { numbers: Array<number>(), text: '' },
        reducers: (reducer) => ({ noted: reducer(t.number, (draft, n) => (n === 3 ? strike() : void draft.numbers.push(n))) }),
      })
      cluster.start(id, { slices: { diary: deadly } as never, electionPriority: id === 'n3' ? 0 : 100 })
    }
    ids.forEach(start)
    steadily(cluster, cluster.store('n3'), 1, () => diary.noted(0))
    cluster.run(6_000)
    const ends = steadily(cluster, cluster.store('n3'), 5)
    cluster.run(400_000)
    expect(tagsOf(ends)).toEqual(['Reduced', 'Reduced', 'Threw', 'Reduced', 'Reduced'])
    expect([ends[2], lost, countAhead(cluster) > 0]).toMatchObject([[{ message: poisonProblem }], 5, true])
    expect(internalsOfStore(cluster.store('n3')).replica$.value.attemptMarkers).toEqual([])
  })
})
