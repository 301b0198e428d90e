import { from, map, merge, Observable, type OperatorFunction, tap } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Applied, StateMachine } from '../../stateMachine/stateMachine.js'
import type { Raft, StopReason } from '../../server/createRaft.js'
import type { Inspection } from '../../loop/run.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { Answer } from './answers.js'
import { Checks, type CheckOf, type Violation } from './checker.js'
import type { Acknowledged } from './clientView.js'
import type { ClusterRecord } from './record.js'

/** An observation of a cluster, made inside or outside of its servers. Times are from the servers' clock. */
export type Seen<R = unknown> =
  /** A server made a step: `inspect$`. */
  | { readonly _tag: 'Stepped'; readonly step: Inspection }
  /** A server ended, on purpose or not: `stopped$`. */
  | { readonly _tag: 'Stopped'; readonly id: NodeId; readonly reason: StopReason }
  /** A state machine answered: `answering`. */
  | ({ readonly _tag: 'Answered' } & Answer<R>)
  /** A client got its answer. The state machine of that server must have `Answered` before. */
  | ({ readonly _tag: 'Acknowledged' } & Acknowledged<R>)
  /** A watcher got the command at `index`: a `Command` of `apply$`. */
  | { readonly _tag: 'Watched'; readonly watcher: string; readonly index: number }
  /** A watcher begins after `index`, or its server began with a snapshot of that index: a `State` of `apply$`. */
  | { readonly _tag: 'WatchedFrom'; readonly watcher: string; readonly index: number }
  /** All faults of disks, network and processes are over, and no new fault follows. */
  | { readonly _tag: 'Healed'; readonly at: number }

/** A property of a cluster, checked at every observation. */
export interface SeenCheck<R = unknown> {
  readonly name: string
  /** Says what is wrong, or null. The record already includes the observation. `at` is the time. */
  readonly see: (seen: Seen<R>, at: number) => string | null
}

/**
 * Makes a check. It may use the facts from earlier steps, in the record.
 *
 * @example
 * const near: SeenCheckOf = ({ servers, committed }: ClusterRecord): SeenCheck => ({
 *   name: 'no server is far behind',
 *   see: () => {
 *     const far = [...servers.values()].find(({ now }) => committed.last - now.lastApplied > 10_000)
 *     return far === undefined ? null : `${far.now.id} is far behind`
 *   },
 * })
 */
export type SeenCheckOf<R = unknown> = (record: ClusterRecord) => SeenCheck<R>

/**
 * Checks as an operator over all observations of a cluster, merged in the order in which they happened. Emits every
 * violation. `steps` are checks of the steps alone, as `checking` takes them.
 *
 * @example
 * outside$.pipe(observing([noneStops, sameAnswers()], [electionSafety])).subscribe(console.error)
 */
export const observing =
  <R>(checks: ReadonlyArray<SeenCheckOf<R>>, steps: ReadonlyArray<CheckOf> = []): OperatorFunction<Seen<R>, Violation> =>
  (seen$) =>
    new Observable((subscriber) => {
      const ofSteps = new Checks(steps)
      const all = checks.map((check) => check(ofSteps.record))
      let at = 0
      return seen$.subscribe({
        next: (seen) => {
          if (!tags.includes(seen._tag))
            return subscriber.error(new InvalidOption('seen', `must have one of the tags ${tags.join(', ')}: use seenOf`))
          at = Math.max(at, timeOf(seen) ?? at)
          const violation = seen._tag === 'Stepped' ? ofSteps.see(seen.step) : null
          if (violation !== null) subscriber.next(violation)
          for (const { name, see } of all) {
            const message = see(seen, at)
            if (message !== null) subscriber.next({ name, at, message })
          }
        },
        error: (error: unknown) => subscriber.error(error),
        complete: () => subscriber.complete(),
      })
    })

const tags: ReadonlyArray<Seen['_tag']> = ['Stepped', 'Stopped', 'Answered', 'Acknowledged', 'Watched', 'WatchedFrom', 'Healed']

const timeOf = <R>(seen: Seen<R>): number | null => {
  switch (seen._tag) {
    case 'Stepped':
      return seen.step.at
    case 'Acknowledged':
      return seen.return
    case 'Healed':
      return seen.at
    default:
      return null
  }
}

/**
 * The observations that come from one run of a server: its steps, and why it stopped.
 *
 * @example
 * merge(...servers.map((server) => seenOf<number, number>(server)))
 *   .pipe(observing([noneStops], [electionSafety]))
 *   .subscribe(({ name, message }) => alarm(`${name}: ${message}`))
 */
export const seenOf = <C, R>({ id, inspect$, stopped$ }: Pick<Raft<C, R>, 'id' | 'inspect$' | 'stopped$'>): Observable<Seen<R>> =>
  merge(
    inspect$.pipe(map((step): Seen<R> => ({ _tag: 'Stepped', step }))),
    stopped$.pipe(map((reason): Seen<R> => ({ _tag: 'Stopped', id, reason }))),
  )

/**
 * The state machine of server `id`. `emit` gets its answers too, before all others.
 *
 * @example
 * const seen$ = new Subject<Seen<number>>()
 * const counter: StateMachine<number, number> = (apply$) => apply$.pipe(map(({ index }) => ({ index, result: index })))
 * const stateMachine = answering(nodeId('n1'), counter, (seen) => seen$.next(seen))
 * createRaft({ id: 'n1', network, storage, codec: json<number>(), stateMachine })
 */
export const answering =
  <C, R>(id: NodeId, machine: StateMachine<C, R>, emit: (seen: Seen<R>) => void): StateMachine<C, R> =>
  (apply$, snapshot) =>
    from(machine(apply$, snapshot)).pipe(tap(({ index, result }: Applied<R>) => emit({ _tag: 'Answered', id, index, result })))
