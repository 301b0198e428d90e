import {
  BehaviorSubject,
  catchError,
  concat,
  concatMap,
  defer,
  filter,
  from,
  map,
  type Observable,
  ReplaySubject,
  type SchedulerLike,
  switchMap,
  take,
  tap,
} from 'rxjs'
import type { Condition } from '../../../../src/raft/conditions.js'
import type { LogIndex } from '../../../../src/raft/ids.js'
import { isVoter } from '../../../../src/raft/state/configuration.js'
import { encodeEntry } from '../../../../src/products/store/log/entry.js'
import type { StoreResult } from '../../../../src/products/store/log/replica.js'
import { migrateState } from '../../../../src/products/store/versions/migration.js'
import { defaultClock } from '../../../base/time/defaultClock.js'
import type { Protocol } from '../../../loop/router.js'
import type { ServerStates } from '../../../server/life/majorChanges.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import { alreadyApplied } from '../../../stateMachine/stateMachine.js'
import { shrinking } from '../../service/shrinking.js'
import { createStoreMachine, type StoreMachine } from '../log/machine.js'
import { runSnapshotRequests } from './snapshotRequests.js'

/*
 * A second service may lack the migrations of other services' slices, so it abstains from the trials. If it cannot
 * reach the state on which the others have agreed, its state machine stands still before the `Raise`, until the
 * leader's snapshot has replaced the log. So it never has a wrong state, and a restart waits at the same entry.
 */

interface AbstentionOptions {
  readonly id: string
  readonly mayVote?: boolean | undefined
  readonly state$: ServerStates
  readonly warn: (message: string) => void
  readonly createMachine?: typeof createStoreMachine
  readonly scheduler?: SchedulerLike
}

type Leader = Pick<Raft<Uint8Array, StoreResult>, 'state$' | 'propose' | 'snapshot'>

/** The store is made from the first three. A voter needs them too, because it serves the snapshot when it leads. */
export interface Abstention {
  readonly protocol: Protocol
  readonly createMachine: typeof createStoreMachine
  readonly abstains: () => boolean
  readonly condition$: Observable<Condition | null>
  /** Call it before the store starts. */
  readonly attach: (store: { readonly raft: Leader }) => void
}

export const createAbstention = (options: AbstentionOptions): Abstention => {
  const { id, mayVote = true, state$, warn, scheduler = defaultClock } = options
  const reason = `${id} waits for the leader's snapshot, because its migration does not give the state of the voters.`
  const isWaiting$ = new BehaviorSubject(false)
  let machine: StoreMachine | undefined

  const abstains = (): boolean => {
    const server = state$.value!
    const { configuration } = server.log
    return !mayVote && !isVoter(configuration, server)
  }
  const createMachine: typeof createStoreMachine = (config, clock) => {
    const migrate = markingFailures(config.migrate ?? migrateState, abstains)
    machine = (options.createMachine ?? createStoreMachine)({ ...config, migrate }, clock)
    return mayVote ? machine : awaitingSnapshots(machine, { state$, isWaiting$ })
  }
  const raft$ = new ReplaySubject<Leader>(1)
  const newSnapshot$ = raft$.pipe(
    take(1),
    // The log of an idle leader ends where the follower's log ends. An entry without an effect makes it longer.
    concatMap((raft) =>
      concat(raft.propose(encodeEntry({ _tag: 'Expire', unusedSince: 0, limit: 0 })).progress$, shrinking(raft, machine!.take)),
    ),
  )
  return {
    protocol: runSnapshotRequests({ server: () => state$.current, isNeeded$: isWaiting$, newSnapshot$, scheduler }),
    createMachine,
    abstains,
    attach: ({ raft }) => {
      raft$.next(raft)
      isWaiting$.pipe(filter(Boolean)).subscribe(() => warn(reason))
    },
    condition$: isWaiting$.pipe(map((isWaiting) => (isWaiting ? { _tag: 'AwaitingSnapshot', message: reason } : null))),
  }
}

class NeedsSnapshot extends Error {}

/** Marks the failures that a snapshot mends. All others stop the server. */
const markingFailures = (migrate: typeof migrateState, abstains: () => boolean): typeof migrateState =>
  function* (...args) {
    try {
      return yield* migrate(...args)
    } catch (error) {
      throw abstains() ? new NeedsSnapshot() : error
    }
  }

interface Waiting extends Pick<AbstentionOptions, 'state$'> {
  readonly isWaiting$: BehaviorSubject<boolean>
}

/** The same machine, which waits from such a failure until it begins again with a snapshot. */
const awaitingSnapshots = (machine: StoreMachine, { state$, isWaiting$ }: Waiting): StoreMachine => ({
  ...machine,
  isRestoring: () => isWaiting$.value || machine.isRestoring(),
  readIndexOf: (server) => () =>
    // The skipped entries count as applied a moment before the snapshot is read.
    defer(machine.readIndexOf(server)).pipe(filter(({ _tag }) => _tag !== 'Read' || !isWaiting$.value)),
  stateMachine: (apply$, snapshot) => {
    isWaiting$.next(false)
    /** The core bounds this queue (`maxApplying`). */
    const unanswered: LogIndex[] = []
    const given$ = apply$.pipe(tap(({ index }) => unanswered.push(index)))
    // Raft hands a snapshot over only when all earlier entries are answered.
    const skipped$ = state$.pipe(
      filter(({ log }) => log.base.index >= unanswered.at(-1)!),
      take(1),
      switchMap(() => concat(unanswered, apply$.pipe(map(({ index }) => index)))),
      map(alreadyApplied<StoreResult>),
    )
    return from(machine.stateMachine(given$, snapshot)).pipe(
      tap(() => unanswered.shift()),
      catchError((error: unknown) => {
        if (!(error instanceof NeedsSnapshot)) throw error
        isWaiting$.next(true)
        return skipped$
      }),
    )
  },
})
