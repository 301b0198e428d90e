import { NEVER, tap } from 'rxjs'
import { last, record } from '../../../products/kv/server/cluster.js'
import { ids } from '../../../products/store/cluster.js'
import { diary, runningDistant } from '../../../products/store/distantCluster.js'
import { seededRandom } from '../../../virtualTime.js'
import { findings, type Scenario, spread } from './scenario.js'

type Cluster = ReturnType<typeof runningDistant>

interface Call {
  readonly n: number
  /** The replica that has dispatched it, in one of its lives. */
  readonly at: object
  readonly hasKey: boolean
  readonly isBound: boolean
  readonly signal: AbortSignal
  readonly ends: ReadonlyArray<{ readonly _tag: string; readonly index?: number }>
}

/** The replicas that run the work of a leader at this moment. */
const working = new WeakSet<object>()

const faults = ['loss', 'cut', 'transfer', 'kill', 'work', 'none'] as const

/** Begins a fault, and returns its end. */
const begin = (fault: (typeof faults)[number], cluster: Cluster, random: () => number): (() => void) => {
  const { network, store, crash, start } = cluster
  const leader = ids.find((id) => last(store(id).raft.role$) === 'Leader') ?? ids[0]!
  const id = random() < 0.6 ? leader : ids[Math.floor(3 * random())]!
  if (fault === 'work') {
    const at = store(leader)
    const work = at.whileLeading(NEVER.pipe(tap({ subscribe: () => working.add(at), finalize: () => working.delete(at) }))).subscribe()
    const cut = cluster.scheduler.schedule(() => network.isolate(leader), 600 * random())
    return () => [work, cut].forEach((one) => one.unsubscribe())
  }
  if (fault === 'loss') network.setFaults({ loss: 0.05, duplication: 0.05, reordering: 0.05 })
  if (fault === 'cut') network.isolate(id)
  if (fault === 'transfer') record(store(leader).raft.transferLeadership())
  if (fault === 'kill') {
    crash(id)
    start(id)
  }
  return () => network.setFaults({ loss: 0, duplication: 0, reordering: 0 })
}

/** Dispatches for 600 ms. Some commands change nothing, some are aborted, and some have a key and are repeated. */
const load = ({ store, run, scheduler }: Cluster, random: () => number, calls: Call[]): void => {
  const anyStore = () => store(ids[Math.floor(3 * random())]!)
  for (let i = 0; i < 60; i++) {
    const at = anyStore()
    const isHeavy = random() < 0.02
    for (let left = isHeavy ? 6 : 1; left > 0; left--) {
      const n = calls.length + 1
      const command = isHeavy ? diary.heavy(n) : random() < 0.3 ? diary.declined(n) : diary.noted(n)
      const key = random() < 0.2 ? { idempotencyKey: `k${n}` } : {}
      const abort = new AbortController()
      if (random() < 0.1) scheduler.schedule(() => abort.abort(), 100 * random())
      const { signal } = abort
      const isBound = working.has(at)
      calls.push({ n, at, hasKey: 'idempotencyKey' in key, isBound, signal, ends: record(at.dispatch(command, { ...key, signal })).values })
      if ('idempotencyKey' in key) scheduler.schedule(() => void record(anyStore().dispatch(command, key)), 200 * random())
    }
    run(10)
  }
}

/** A store with a round trip of 40 ms, whose replicas send batches ahead, under one fault after the other. */
export const distantWrites: Scenario = {
  name: 'distant writes',
  checks: ['applied once', 'applied in order', 'true endings', 'bound to its term', 'batches are sent ahead'],
  run: (seed) => {
    const { say, violations } = findings()
    const random = seededRandom(spread(seed))
    const snapshots = seed % 3 === 0 ? { everyEntries: 20 } : {}
    const cluster = runningDistant(40, { snapshots, onTrouble: () => undefined }, seed)
    const calls: Call[] = []
    for (let round = 0; round < 4; round++) {
      const end = begin(round === 0 ? 'none' : faults[Math.floor(faults.length * random())]!, cluster, random)
      load(cluster, random, calls)
      end()
      cluster.network.heal()
    }
    cluster.run(6_000)

    const { numbers } = cluster.store('n1').getState().diary
    if (new Set(numbers).size < numbers.length) say('applied once', `the state has ${numbers.join()}`)
    if (!cluster.sent.some(({ oldest }) => oldest !== undefined)) say('batches are sent ahead', 'no follower has sent one')
    const passedOn = new Set(cluster.sent.flatMap(({ commands }) => commands.map(({ payload }) => payload)))
    for (const { n, at, hasKey, isBound, signal, ends } of calls) {
      const tag = ends[0]?._tag
      if (isBound && !hasKey && passedOn.has(n)) say('bound to its term', `${n} was sent to another leader`)
      const mayBeUnknown = signal.aborted || !ids.some((id) => cluster.store(id) === at)
      if (tag === 'Indeterminate' && !mayBeUnknown) say('true endings', `${n} is Indeterminate without a reason`)
      const mayBeApplied = tag === 'Reduced' || tag === 'Indeterminate' || hasKey
      const isTrue = numbers.includes(n) ? mayBeApplied : tag !== 'Reduced'
      if (tag === undefined || tag === 'Threw' || !isTrue) say('true endings', `${n} has ended as ${tag}`)
    }
    for (const own of Map.groupBy(calls, ({ at }) => at).values()) {
      const plain = own.filter(({ hasKey }) => !hasKey)
      const places = plain.map(({ n }) => numbers.indexOf(n)).filter((place) => place >= 0)
      const indexes = plain.flatMap(({ ends }) => ends[0]?.index ?? [])
      if (![places, indexes].every(isAscending)) say('applied in order', `one replica has the entries ${indexes.join()}`)
    }
    return violations()
  },
}

const isAscending = (values: ReadonlyArray<number>): boolean => values.every((value, i) => i === 0 || values[i - 1]! <= value)
