import { either } from 'fp-ts'
import { BehaviorSubject, defer, EMPTY, map, type Observable, of, ReplaySubject } from 'rxjs'
import { hasCommand, kindIn, lacksOutcome } from '../../../src/raft/annotated.js'
import * as Kind from '../../../src/raft/annotatedKinds.js'
import { type LogIndex, logIndex } from '../../../src/raft/ids.js'
import type { Code, Failure } from '../../../src/scan/code.js'
import { follow, type Followed } from '../../../src/scan/follow.js'
import { areEqual, dataOf, firstReplica, type Replica, withNewFields } from '../../../src/scan/replica.js'
import { restoreReplica, snapshotOf } from '../../../src/scan/snapshot.js'
import type { ScanChanges } from '../server/changes.js'
import { statePosition } from '../server/position.js'
import { type Applied, type ApplyMsg, type StateMachine, stateMachineFailed } from '../stateMachine/stateMachine.js'
import type { Snapshot } from '../storage/storage.js'
import { type Outcome, outcomeOf } from './outcome.js'
import { OwnDecisions } from './ownDecisions.js'

const maxLoggedErrors = 16

/** A `scanMachine` at one server: its state, and the options `stateMachine` and `take` that it stands for. */
export class RunningScan<S = unknown> {
  /** Each new state that this server can decode. Replays the last. */
  readonly value$ = new ReplaySubject<S>(1)
  readonly isReadable$ = new BehaviorSubject(true)
  /** The last entry that `replica` has. */
  index = logIndex(0)
  replica: Replica<S>
  /** The time that a restart would spend on the entries since the last snapshot. A leader counts its reducer's. */
  replayMs = 0
  readonly decisions = new OwnDecisions<S>()
  /** `changes()` cannot read these two from the entries. Each start applies the whole log, and so fills them again. */
  private readonly failedEntries = new WeakSet<Uint8Array>()
  private readonly wholeStates = new WeakMap<Uint8Array, Uint8Array>()
  private readonly loggedPlaces = new Set<string | undefined>()

  constructor(
    readonly code: Code<S>,
    private readonly now: () => number,
    /** False while no client of this server waits. Then no result is computed. */
    private readonly isAwaited: () => boolean,
  ) {
    this.replica = firstReplica(code)
  }

  readonly stateMachine: StateMachine<Uint8Array, Outcome | undefined> = (apply$, snapshot) => {
    if (snapshot !== null) {
      this.index = snapshot.index
      this.replica = restoreReplica(this.code, snapshot.data)
    }
    this.show()
    return apply$.pipe(map((msg) => this.apply(msg)))
  }

  readonly take = (): Observable<Snapshot> =>
    defer(() => {
      this.replayMs = 0
      const data = snapshotOf(this.code, this.replica)
      return data === null ? EMPTY : of({ index: this.index, data })
    })

  readonly changeOf: ScanChanges['changeOf'] = (index, { term, command }) => {
    const data = this.wholeStates.get(command)?.slice()
    if (data !== undefined) return { value: { _tag: 'State', position: statePosition(index, term), index, data } }
    return this.failedEntries.has(command) ? 'skipped' : undefined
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

  private apply({ index, command: entry }: ApplyMsg): Applied<Outcome | undefined> {
    const before = this.replica
    const begunAt = this.now()
    const own = this.decisions.take(entry, before)
    const followed = own?.followed ?? this.follow(before, index, entry)
    const { replica, verdict } = followed
    this.replayMs += own?.tookMs ?? Math.max(0, this.now() - begunAt)
    this.index = index
    this.replica = replica
    if ('thrown' in followed) this.failedEntries.add(entry)
    if (kindIn(entry) === Kind.State) this.noteWholeState(entry, before)
    if (before.origin === 'Log' && replica.origin === 'Reducer') this.code.warnOnce(leaderWithoutScan)
    if (verdict.threw !== undefined) this.logError(verdict.threw)
    if (either.isLeft(before.value) || either.isLeft(replica.value) || !Object.is(before.value.right, replica.value.right)) this.show()
    return { index, result: this.isAwaited() && hasCommand(entry) ? outcomeOf(this.code, index, entry, before, followed) : undefined }
  }

  private show(): void {
    const { value } = this.replica
    if (either.isRight(value)) this.value$.next(value.right)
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

  /** A reducer may throw to refuse commands all day, so only the first error from each place is logged. */
  private logError({ text, place }: Failure): void {
    if (this.loggedPlaces.size >= maxLoggedErrors || this.loggedPlaces.has(place)) return
    this.loggedPlaces.add(place)
    const error = place === undefined ? text : `${text.replace(/\.$/, '')}, ${place}`
    this.code.warnOnce(`The reducer threw, so the command at index ${this.index} has changed nothing: ${error}. Repeats are not logged.`)
  }
}

const haveEqualBytes = <S>({ encode }: Code<S>, a: S, b: S): boolean => {
  try {
    return areEqual(encode(a), encode(b))
  } catch {
    return false
  }
}

const leaderWithoutScan =
  'A leader without the scanMachine has appended commands, so each server reduces those itself, and a changed reducer can change their outcomes. Take the vote from that member.'
