import { from, type Observable, type SchedulerLike, tap } from 'rxjs'
import { type Either, isLeft } from '../../../src/either.js'
import { optional, record } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { type Aborted, type Call, signalIn, type WaitOptions } from '../../base/abort.js'
import { IterableObservable } from '../../base/rx/iterable.js'
import { completeSafely } from '../../base/rx/watcher.js'
import { describeThrownAndPlace, placeOf } from '../../base/text/thrown.js'
import { wallNowOf } from '../../base/time/clock.js'
import { clockOf, defaultClock } from '../../base/time/defaultClock.js'
import { type ServerHooks, warnOf } from '../server/hooks.js'
import type { RaftOptions } from '../server/options.js'
import type { Raft } from '../server/raftServer.js'
import type { Warn } from '../server/warnings.js'
import type { ProposalEvent } from '../sinks/proposal.js'
import type { ReadEvent } from '../sinks/reading.js'
import type { ReadOptions } from '../sinks/reads.js'
import type { SnapshotOptions } from '../sinks/snapshotPolicy.js'
import type { Applied, Snapshot } from '../stateMachine/stateMachine.js'
import { type Codec, json } from '../wire/codec.js'
import { RunningScan, type Threw } from './runningScan.js'
import type { ScanMachine } from './definition.js'
import { ScanProposal } from './scanProposal.js'

/** The options of a server with a `scanMachine`. */
export interface ScanRaftOptions<C, S, R = S, Input = C> extends Omit<RaftOptions<C, R, Input>, 'stateMachine' | 'snapshots' | 'codec'> {
  readonly stateMachine: ScanMachine<C, S, R>
  /** The codec of the commands. Default: `json()`. */
  readonly codec?: Codec<NoInfer<C>, Input>
  /** When the log is compacted. By default that also happens when a restart would reduce for five seconds. */
  readonly snapshots?: Pick<SnapshotOptions, 'everyEntries' | 'everyBytes'>
}

/** What a `scanMachine` adds to its server. */
export interface ScanMembers<S, R, Input> {
  /**
   * The state at this server, frozen, and then each new one. It may be behind: after a start it begins with the seed or
   * the last snapshot, and passes the states of the log.
   */
  readonly value$: IterableObservable<S>
  /** Reads the state with every command that any server acknowledged before the call (thesis §6.4). */
  readValue(options?: ReadOptions & WaitOptions): Call<ReadEvent<S> | Aborted, S>
  /** Proposes a command. If the reducer throws, it ends as `Threw`, and `result()` rejects with a `ReducerError`. */
  propose(command: Input, options?: WaitOptions): Call<ProposalEvent<R> | Threw | Aborted, R>
}

/** A server with a `scanMachine`. */
export type ScanRaft<C, S, R = S, Input = C> = ScanMembers<S, R, Input> & Raft<C, R, Input>

/** What `propose` takes: the input of the codec, or the reducer's commands if the codec names no type. */
export type InputOf<C, Input> = unknown extends Input ? C : Input

/** A reducer on a large state may take milliseconds, so a turn ends after this time. */
const maxApplyMsPerTurn = 8
const maxReplayMs = 5_000
const maxLoggedErrors = 16

/** A `scanMachine` brings the code of its server, so that a bundle without one has none of it. */
export interface ScanServerFactory {
  readonly createServer: typeof createScanServer
}

/** Makes the server of a `scanMachine` from a plain one. */
export const createScanServer = <C, S, R>(
  options: ScanRaftOptions<C, S, R> & ServerHooks,
  createServer: <Result>(options: RaftOptions<C, Result> & ServerHooks) => Raft<C, Result>,
): ScanRaft<C, S, R> => {
  checkSnapshots(options.snapshots)
  const timed = timeReducer(options.stateMachine, options.scheduler ?? defaultClock)
  const scan = new RunningScan(timed.definition)
  const logError = errorLogger<R>(warnOf(options))
  const take = (): Observable<Snapshot> => {
    timed.spentMs = 0
    return scan.take()
  }
  const server = createServer<Either<Threw, R>>({
    ...options,
    codec: options.codec ?? json(),
    stateMachine: (apply$, snapshot) => from(scan.stateMachine(apply$, snapshot)).pipe(tap(logError)),
    snapshots: { ...options.snapshots, take, check: scan.check, isReplayLong: () => timed.spentMs >= maxReplayMs },
    maxApplyMsPerTurn,
  })
  server.role$.subscribe({ complete: () => completeSafely(scan.value$) })

  const members: ScanMembers<S, R, C> = {
    value$: new IterableObservable(scan.value$),
    readValue: (how) => server.read$(() => scan.value, { ...how, signal: signalIn(how, 'consistency'), waitsForLeader: true }),
    propose: (command, how) => new ScanProposal(server.propose(command, how)),
  }
  // A `ScanProposal` has all public members of a `Proposal`, so the server can stand where a `Raft` is expected.
  return { ...server, snapshot: refuseSnapshot, ...members } as unknown as ScanRaft<C, S, R>
}

const checkSnapshots = (snapshots: SnapshotOptions | undefined): void => {
  optional(record)('snapshots', snapshots)
  for (const name of ['take', 'check'] as const)
    if (snapshots?.[name] !== undefined) throw new InvalidOption(`snapshots.${name}`, 'is made by scanMachine: leave it out')
}

const refuseSnapshot = (): never => {
  throw new InvalidOption('snapshots', 'are taken by scanMachine itself: set snapshots.everyEntries to take them sooner')
}

/** Adds up the time of the reducer, which a restart would spend again. */
const timeReducer = <C, S, R>(
  definition: ScanMachine<C, S, R>,
  scheduler: SchedulerLike,
): { readonly definition: ScanMachine<C, S, R>; spentMs: number } => {
  const now = wallNowOf(clockOf(scheduler))
  const reduce: typeof definition.reduce = (state, command) => {
    const begunAt = now()
    try {
      return definition.reduce(state, command)
    } finally {
      timed.spentMs += Math.max(0, now() - begunAt)
    }
  }
  const timed = { definition: { ...definition, reduce }, spentMs: 0 }
  return timed
}

/**
 * A command that throws in a replay has no proposer, so it is logged. But a reducer may throw to refuse commands all
 * day, so only the first error from each place is.
 */
const errorLogger = <R>(warn: Warn): ((applied: Applied<Either<Threw, R>>) => void) => {
  const places = new Set<string | undefined>()
  return ({ index, result }) => {
    if (!isLeft(result) || places.size >= maxLoggedErrors) return
    const { error } = result.left
    if (places.has(placeOf(error))) return
    places.add(placeOf(error))
    warn(
      `The reducer threw, so the command at index ${index} has changed nothing: ${describeThrownAndPlace(error)}. Repeats are not logged.`,
    )
  }
}
