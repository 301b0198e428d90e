import * as t from 'io-ts'
import { interval, last, type Observable, takeUntil, tap, timer } from 'rxjs'
import { memoryStorage, type Raft, scanMachine, type ScanServer } from '../../../../streams/index.js'
import { createWiredRaft } from '../../../../streams/server/createRaft.js'
import { createStore, reducer, slice } from '../../../../streams/store.js'
import { now } from '../../../server/cluster.js'
import { seededRandom, virtualTime } from '../../../virtualTime.js'
import { findings, type Scenario, spread } from './scenario.js'
import { progressOf } from '../../../progress.js'

/** By the number of a command: the term of each leader whose reducer has applied it. */
type Terms = Record<string, number[]>
type Ending = Readonly<Record<'_tag', string>>
type Parts = Pick<Parameters<typeof createStore>[0], 'id' | 'network' | 'storage' | 'scheduler' | 'random' | 'snapshots'>
type Work = (term: number, signal: AbortSignal) => Observable<unknown>

interface Worker {
  readonly raft: Pick<Raft, 'id' | 'role$' | 'state$' | 'transferLeadership'>
  readonly start: () => void
  readonly kill: () => void
  readonly work: (work: Work) => Observable<unknown>
  readonly call: (n: number, signal?: AbortSignal) => Observable<Ending>
  readonly terms: () => Terms
}

const termOf = ({ state$ }: Worker['raft']): number => now(state$)!.currentTerm

const note = (terms: Terms, n: number, raft: Worker['raft']): void => void (terms[n] ??= []).push(termOf(raft))

const storeWorker = (parts: Parts, isSingleton: boolean): Worker => {
  const noted = reducer(t.number, (terms: Terms, n): void => note(terms, n, raft))
  const notes = slice({ name: 'notes', initial: {}, reducers: { noted } })
  const store = createStore({ ...parts, slices: { notes }, onTrouble: () => undefined })
  const raft: Worker['raft'] = store.raft
  return {
    ...store,
    work: (work) =>
      isSingleton
        ? store.singleton('job', ({ signal }) => work(termOf(raft), signal))
        : store.whileLeading((term, _, signal) => work(term, signal)),
    call: (n, signal) => store.dispatch(notes.noted(n), { signal }),
    terms: () => store.getState().notes,
  }
}

const scanWorker = (parts: Parts, hasKeys: boolean): Worker => {
  const stateMachine = scanMachine((terms: Terms, n: number): void => note(terms, n, raft), {})
  const options = { ...parts, stateMachine, forwardProposals: true, leaderWaitMs: 10_000 }
  const wiring = { warn: () => undefined }
  const raft = createWiredRaft(options as never, wiring) as unknown as ScanServer<number, Terms>
  return {
    ...raft,
    raft,
    work: (work) => raft.whileLeading((term, _, signal) => work(term, signal)),
    call: (n, signal) => raft.propose(n, { signal, idempotencyKey: hasKeys ? `${n}` : undefined }),
    terms: () => now(raft.value$)!,
  }
}

const kinds: ReadonlyArray<(parts: Parts) => Worker> = [
  (parts) => storeWorker(parts, false),
  (parts) => storeWorker(parts, true),
  (parts) => scanWorker(parts, false),
  (parts) => scanWorker(parts, true),
]

const ids = ['n1', 'n2', 'n3']

/** A call, with the term of the work that has made it. */
interface Made {
  readonly term: number | null
  readonly hasSignal: boolean
  end?: string
}

/**
 * Each leader has work that calls at once, in its teardown, and later with its signal, as after an `await`. All servers
 * make ordinary calls too. In a calm history the lead only moves by plan. Otherwise leaders are also cut off.
 */
export const overlappingWork: Scenario = {
  name: 'overlapping work',
  checks: ['term', 'outcome', 'hand-over'],
  run: (seed) => {
    const { say, violations } = findings()
    const { scheduler, random, network, run } = virtualTime(seededRandom(spread(seed)))
    const below = (limit: number): number => Math.floor(random() * limit)
    const isCalm = Math.floor(seed / kinds.length) % 3 === 1
    const snapshots = { everyEntries: 20 + below(200) }
    const make = kinds[seed % kinds.length]!
    const workers = ids.map((id) => make({ id, network: network.join(id), storage: memoryStorage(ids), scheduler, random, snapshots }))
    const calls: Made[] = []
    const call = (worker: Worker, term: number | null, signal?: AbortSignal): void => {
      const made: Made = { term, hasSignal: signal !== undefined }
      const end$ = progressOf(worker.call(calls.push(made) - 1, signal)).pipe(last())
      end$.subscribe(({ _tag }) => (made.end = _tag))
    }
    for (const worker of workers) worker.start()
    run(3_000)

    const endsAt = scheduler.now() + 8_000
    const every = (ms: number): Observable<unknown> => interval(ms, scheduler).pipe(takeUntil(timer(new Date(endsAt), scheduler)))
    for (const worker of workers) {
      const work: Work = (term, signal) => {
        const next = (): void => {
          call(worker, term)
          scheduler.schedule(() => call(worker, term, signal), below(1_500))
        }
        return every(30 + below(10)).pipe(tap({ next, unsubscribe: () => call(worker, term) }))
      }
      worker.work(work).subscribe()
      every(40 + below(10)).subscribe(() => call(worker, null))
    }

    while (scheduler.now() < endsAt) {
      run(200 + below(600))
      const leader = workers.findLast(({ raft }) => now(raft.role$) === 'Leader')?.raft
      if (leader === undefined) continue
      const others = ids.filter((id) => id !== leader.id)
      const fault = isCalm ? 0 : below(5)
      if (fault <= 1) leader.transferLeadership()
      if (fault === 0) continue
      run(below(8))
      // Without answers, the leader does not learn that its last entries are safe.
      if (fault <= 2) for (const id of others) network.cutOneWay(id, leader.id)
      else network.isolate(leader.id)
      run(300 + below(1_700))
      network.heal()
    }
    run(15_000)

    const terms = workers[0]!.terms()
    calls.forEach(({ term, hasSignal, end }, n) => {
      const applied = terms[n] ?? []
      const isDone = end === 'Reduced' || end === 'Applied'
      if (term !== null && applied.some((other) => other !== term)) say('term', `a call of term ${term} is applied in ${applied.join()}`)
      const isTrue = end === 'Indeterminate' ? applied.length <= 1 : end !== undefined && applied.length === Number(isDone)
      if (!isTrue) say('outcome', `a call has ended as ${end}, and is applied ${applied.length} times`)
      if (isCalm && !hasSignal && !isDone) say('hand-over', `a call of ${term === null ? 'a user' : 'the work'} has ended as ${end}`)
    })
    if (new Set(Object.values(terms).flat()).size < 2) say('term', 'the lead has never moved')
    for (const worker of workers) worker.kill()
    return violations()
  },
}
