import { either } from 'fp-ts'
import { BehaviorSubject, defer, EMPTY, map, type Observable, of, ReplaySubject, type SchedulerLike, Subject } from 'rxjs'
import { areSameBytes } from '../../src/platform.js'
import { hasCommand, kindIn, lacksOutcome } from '../../src/raft/annotated.js'
import * as Kind from '../../src/raft/annotatedKinds.js'
import { type LogIndex, logIndex } from '../../src/raft/ids.js'
import { type Code, culpritOf } from '../../src/scan/code.js'
import type { LoggedFailure } from '../../src/values/failure.js'
import type { CodecFit } from '../../src/scan/codecFit.js'
import { follow, type Followed } from '../../src/scan/follow.js'
import { defaultKeyLimits } from '../../src/idempotency/limits.js'
import { noKeys, type KeyTable, tableAfter } from '../../src/idempotency/table.js'
import { dataOf, firstReplica, type Replica, withNewFields } from '../../src/scan/replica.js'
import { canSnapshot, needsSlices, restoreKeys, restoreReplica, snapshotInSlices, snapshotOf } from '../../src/scan/snapshot.js'
import { wallNowOf } from '../base/time/clock.js'
import type { ScanChanges } from '../server/changes/changes.js'
import { statePosition } from '../server/changes/position.js'
import { inTimeSlices } from '../stateMachine/inTimeSlices.js'
import { type Applied, type ApplyMsg, type StateMachine, stateMachineFailed } from '../stateMachine/stateMachine.js'
import type { Snapshot } from '../storage/storage.js'
import { History } from './history.js'
import { NewErrors } from './newErrors.js'
import { type MachineOutcome, outcomeOf } from './outcome.js'
import { OwnDecisions } from './ownDecisions.js'

/** An applied entry, for the simulator. A server with a judge computes every outcome, so that all can be compared. */
export interface JudgedEntry extends Pick<Followed<unknown>, 'replica' | 'verdict'> {
  readonly index: LogIndex
  readonly before: Replica
  readonly outcome: MachineOutcome | undefined
}

export interface AppliedEntry extends Pick<ApplyMsg, 'index' | 'term'> {
  readonly entry: Uint8Array
  readonly before: Replica
  readonly followed: Followed<unknown>
}

export interface KeyedEntry extends Pick<ApplyMsg, 'index' | 'term'> {
  readonly key: string
  readonly expiresAt: number
  readonly outcome: () => MachineOutcome
}

/** A `scanMachine` at one server: its state, and the options `stateMachine` and `take` that it stands for. */
export class RunningScan<S = unknown> {
  /** Each new state that this server can decode. Replays the last. */
  readonly value$ = new ReplaySubject<S>(1)
  readonly isReadable$ = new BehaviorSubject(true)
  /** Why this server, as a leader, could not write the state at `index`. It holds until that state changes. */
  readonly unfit$ = new BehaviorSubject<{ readonly index: LogIndex; readonly why: string } | null>(null)
  readonly hasKeys$ = new BehaviorSubject(false)
  /** Each command with an idempotency key that has reached the reducer. */
  readonly keyed$ = new Subject<KeyedEntry>()
  /** Each entry that this server applies, and each snapshot that it restores. */
  readonly applied$ = new Subject<AppliedEntry | Snapshot>()
  /** The last entry that `replica` has. */
  index = logIndex(0)
  replica: Replica<S>
  keys = noKeys
  /** The time that a restart would spend on the entries since the last snapshot. A leader counts its reducer's. */
  replayMs = 0
  readonly decisions = new OwnDecisions<S>()
  /** `changes()` cannot read these two from the entries. Each start applies the whole log, and so fills them again. */
  private readonly failedEntries = new WeakSet<Uint8Array>()
  private readonly wholeStates = new WeakMap<Uint8Array, Uint8Array>()
  private readonly newErrors = new NewErrors()
  private readonly now: () => number
  private history: History | null = null
  /** `value$` shows no state before the state machine runs, and none of the replay after a start. */
  private readonly awaited = new Set(['Start', 'Replay'])

  constructor(
    readonly code: Code<S>,
    private readonly scheduler: SchedulerLike,
    /** False while no client of this server waits. Then no result is computed. */
    private readonly isAwaited: () => boolean,
    private readonly judge?: (judged: JudgedEntry) => void,
  ) {
    this.replica = firstReplica(code)
    this.now = wallNowOf(scheduler)
  }

  readonly stateMachine: StateMachine<Uint8Array, MachineOutcome | undefined> = (apply$, snapshot) => {
    if (snapshot !== null) this.restore(snapshot)
    this.awaited.delete('Start')
    this.show()
    return apply$.pipe(map((msg) => this.apply(msg)))
  }

  readonly take = (): Observable<Snapshot> =>
    defer(() => {
      this.replayMs = 0
      const { code, index, replica, keys } = this
      if (!canSnapshot(replica)) return EMPTY
      this.history?.checkpoints.noteSnapshot({ index, replica })
      const data$ = needsSlices(replica, keys)
        ? inTimeSlices(this.scheduler, () => snapshotInSlices(code, replica, keys))
        : of(snapshotOf(code, replica))
      return data$.pipe(map((data) => ({ index, data })))
    })

  /** The present time. Null during the replay after a start, whose entries are older. */
  get appliedAt(): number | null {
    return this.awaited.has('Replay') ? null : this.now()
  }

  /** The server has applied all that it knew to be committed at its start. */
  endReplay(): void {
    this.awaited.delete('Replay')
    this.show()
  }

  /** From its first call on, the server keeps older states for the readers of `outcomes()`. */
  keepHistory(): History {
    return (this.history ??= new History(this.code as Code, { index: this.index, replica: this.replica }))
  }

  readonly changeOf: ScanChanges['changeOf'] = (index, { term, command }) => {
    const data = this.wholeStates.get(command)?.slice()
    if (data !== undefined) return { value: { _tag: 'State', position: statePosition(index, term), index, data, isGap: false } }
    return this.failedEntries.has(command) ? 'skipped' : undefined
  }

  /** This server leads, and has checked the state after the entry at `index`. */
  noteFit(fit: CodecFit, index: LogIndex): void {
    if (fit._tag === 'Unwritable') this.code.warnOnce(fit.why, 'unwritable')
    if (fit._tag === 'Unwritable' || this.unfit$.value !== null)
      this.unfit$.next(fit._tag === 'Unwritable' ? { index, why: fit.why } : null)
  }

  /** Applies an entry to any replica. An error stops the server. */
  follow(before: Replica<S>, index: LogIndex, entry: Uint8Array): Followed<S> {
    try {
      return follow(this.code, before, entry)
    } catch (cause) {
      // oxlint-disable-next-line typescript/only-throw-error -- this value becomes the reason in `stopped$`
      throw stateMachineFailed(
        lacksOutcome(entry)
          ? `The command at index ${index} cannot be decoded: every server of a cluster must use the same codec. What \`decode\` threw is the cause.`
          : `The change at index ${index} does not fit the state of this server: let it join again with an empty data directory.`,
        cause,
      )
    }
  }

  private restore({ index, data }: Snapshot): void {
    this.index = index
    this.replica = restoreReplica(this.code, data)
    this.forgetUnfit()
    this.setKeys(restoreKeys(data))
    this.history?.checkpoints.noteSnapshot({ index, replica: this.replica })
    this.applied$.next({ index, data })
  }

  private forgetUnfit(): void {
    if (this.index > (this.unfit$.value?.index ?? Infinity)) this.unfit$.next(null)
  }

  private setKeys(keys: KeyTable): void {
    this.keys = keys
    const hasKeys = keys.generations.length > 0
    if (hasKeys !== this.hasKeys$.value) this.hasKeys$.next(hasKeys)
  }

  private apply({ index, term, command: entry }: ApplyMsg): Applied<MachineOutcome | undefined> {
    const before = this.replica
    const begunAt = this.now()
    const own = this.decisions.take(entry, before)
    const followed = own?.followed ?? this.follow(before, index, entry)
    const { replica, verdict } = followed
    if (verdict.keys !== undefined) this.setKeys(own?.keys ?? tableAfter(this.keys, verdict))
    this.replayMs += own?.tookMs ?? Math.max(0, this.now() - begunAt)
    this.index = index
    this.replica = replica
    if (replica.stored !== before.stored) this.forgetUnfit()
    this.history?.applied(index, before, followed)
    if (this.applied$.observed) this.applied$.next({ index, term, entry, before, followed })
    if ('thrown' in followed) this.failedEntries.add(entry)
    if (kindIn(entry) === Kind.State) this.noteWholeState(entry, before)
    if (verdict.threw !== undefined && hasCommand(entry) && this.decisions.failed.has(entry)) this.logError(verdict.threw)
    if (either.isLeft(before.value) || either.isLeft(replica.value) || !Object.is(before.value.right, replica.value.right)) this.show()
    const outcome = this.judge !== undefined || this.isAwaited() ? outcomeOf(this.code, index, entry, before, followed) : undefined
    this.judge?.({ index, before, replica, verdict, outcome })
    if (verdict.keys?.add !== undefined) {
      const [key, , latest] = verdict.keys.add
      // A full table may drop the key before its day is over.
      const expiresAt = Math.min(latest, verdict.keys.at + defaultKeyLimits.keepMs)
      this.keyed$.next({ key, index, term, expiresAt, outcome: () => outcome ?? outcomeOf(this.code, index, entry, before, followed)! })
    }
    return { index, result: outcome }
  }

  private show(): void {
    const { value } = this.replica
    if (either.isRight(value) && this.awaited.size === 0) this.value$.next(value.right)
    if (either.isRight(value) !== this.isReadable$.value) this.isReadable$.next(either.isRight(value))
  }

  private noteWholeState(entry: Uint8Array, { origin, value }: Replica<S>): void {
    const { code, replica, index } = this
    this.wholeStates.set(entry, withNewFields(code, dataOf(code, replica), replica.fields))
    if (origin !== 'Reducer' || either.isLeft(value) || either.isLeft(replica.value) || value.right === replica.value.right) return
    if (!haveEqualBytes(code, value.right, replica.value.right))
      code.warnOnce(
        `This server's own run of the commands before index ${index} gave a state that differs from the leader's. It has the leader's state now.`,
        'differs',
      )
  }

  /** Only the leader that has run the reducer logs its error. So no replay reports a bug that is mended. */
  private logError(failure: LoggedFailure): void {
    const { text, place } = failure
    if (!this.newErrors.isNew(failure)) return
    const error = place === undefined ? text : `${text.replace(/\.$/, '')}, ${place}`
    this.code.warnOnce(
      `${culpritOf(failure)}, so the command at index ${this.index} has changed nothing: ${error}. Repeats are not logged.`,
    )
  }
}

const haveEqualBytes = <S>({ encode }: Code<S>, a: S, b: S): boolean => {
  try {
    return areSameBytes(encode(a), encode(b))
  } catch {
    return false
  }
}
