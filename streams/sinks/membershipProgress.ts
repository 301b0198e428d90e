import { either } from 'fp-ts'
import type { Subscriber } from 'rxjs'
import { BrandedError } from '../../src/brandedError.js'
import { isTemporary } from '../../src/raft/error.js'
import type { LogIndex, NodeId } from '../../src/raft/ids.js'
import { type MembershipRefusal, membershipSentence } from '../../src/raft/membershipRefusal.js'
import type { Configuration } from '../../src/raft/state/configuration.js'
import type { Aborted } from '../base/abort.js'
import { CallHandle, type CallKind } from '../base/calls/callHandle.js'
import { type Stopped, stoppedSentence } from './stopped.js'

/**
 * The progress of a change of members: added, catching up, caught up, joint, committed. A change skips the stages that
 * it does not need. It ends early with `Indeterminate` if it may still be committed.
 *
 * @example
 * const isLast = ({ _tag }: MembershipStage) => !['Added', 'CatchingUp', 'CaughtUp', 'Joint'].includes(_tag)
 * server.changeMembership({ remove: ['n3'] }).pipe(filter(isLast)) // emits once, or fails with a MembershipError
 */
export type MembershipStage =
  /** The new servers are learners, and the entry with that configuration is committed. */
  | { readonly _tag: 'Added'; readonly ids: ReadonlyArray<NodeId>; readonly index: LogIndex }
  /** How much of the log a future voter has, and how much of a snapshot that takes longer than a second. */
  | {
      readonly _tag: 'CatchingUp'
      readonly id: NodeId
      readonly matchIndex: LogIndex
      readonly lastIndex: LogIndex
      readonly snapshot?: { readonly sentBytes: number; readonly size: number }
    }
  /** All new servers are ready to vote (thesis §4.2.1). */
  | { readonly _tag: 'CaughtUp'; readonly ids: ReadonlyArray<NodeId> }
  /** The configuration with the old and the new voters is committed, and both decide together (§6). */
  | { readonly _tag: 'Joint'; readonly index: LogIndex; readonly configuration: Configuration }
  /** The change is done. */
  | { readonly _tag: 'Committed'; readonly index: LogIndex; readonly configuration: Configuration }
  /**
   * The server has stopped, or stopped leading, before it knew the result. List the members before you repeat the
   * change. `index` is the index of the change's entry, or null if there may be no entry.
   */
  | { readonly _tag: 'Indeterminate'; readonly index: LogIndex | null }

/** The stages of a change of members, with its refusals. */
export type MembershipProgress = MembershipStage | Exclude<MembershipFailure, Aborted>

/** Why a change of members did not finish. The learners that it has added stay members. */
export type MembershipFailure =
  | MembershipRefusal
  | Stopped
  | Aborted
  /**
   * The server has stopped, or stopped leading, before it knew the result. List the members before you repeat the
   * change. `index` is the index of the change's entry, or null if there may be no entry.
   */
  | { readonly _tag: 'Indeterminate'; readonly index: LogIndex | null }

/**
 * The error of a change of members. `reason` says how the change ended. The learners that it has added stay members.
 */
export class MembershipError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.MembershipError'
  override readonly name = 'MembershipError'
  /** True if the change was committed, or can still be. */
  readonly mayBeApplied: boolean
  /** True if the same call is harmless and can succeed, later or at another server. */
  readonly mayRepeat: boolean

  constructor(
    readonly reason: MembershipFailure,
    options?: { readonly cause?: unknown },
  ) {
    super(options && reason._tag === 'Indeterminate' ? goesOn : membershipFailure(reason), options)
    this.mayBeApplied = reason._tag === 'Indeterminate'
    this.mayRepeat = reason._tag === 'Overloaded' ? isTemporary(reason.limit) : !this.mayBeApplied && reason._tag !== 'InvalidChange'
  }
}

const goesOn = 'The outcome is unknown: the wait was aborted, and the change goes on. Look at the members before you ask again.'

/** An early end as a sentence that says what to do. */
export const membershipFailure = (reason: MembershipFailure): string => {
  if (reason._tag === 'Stopped') return stoppedSentence
  if (reason._tag === 'Aborted') return 'Aborted: nothing was changed.'
  return reason._tag === 'Indeterminate'
    ? 'The outcome is unknown: this server stopped leading before the change was committed, and a later leader may yet commit it. Look at the members before you ask again.'
    : membershipSentence(reason)
}

export const membershipKind: CallKind<MembershipFailure> = { name: 'change of members', Error: MembershipError }

/**
 * A change of members: an Observable of its progress, which fails at a refusal. The call starts the change once;
 * subscribing and unsubscribing only watch it. A late subscriber gets the stages from the beginning, with only the last
 * `CatchingUp` of each server.
 * `result()` resolves with the last committed configuration, or rejects with a `MembershipError`.
 *
 * @example
 * server.changeMembership({ add: [{ id: 'n4' }] }).subscribe((stage) => console.log(stage._tag)) // Added, CatchingUp, …
 * console.log(await server.changeMembership({ remove: ['n3'] }).result()) // the configuration
 */
export class MembershipStory extends CallHandle<MembershipStage, Configuration, Exclude<MembershipFailure, Aborted>> {
  /** It holds at most one `CatchingUp` for each server, and one of each other stage. */
  private stages: ReadonlyArray<MembershipProgress> = []
  private ended = false
  private readonly watchers = new Set<Subscriber<MembershipProgress>>()

  constructor() {
    super((subscriber) => {
      for (const stage of this.stages) subscriber.next(stage)
      if (this.ended) return subscriber.complete()
      this.watchers.add(subscriber)
      return () => this.watchers.delete(subscriber)
    })
  }

  /** @internal */
  get kind(): CallKind<MembershipFailure> {
    return membershipKind
  }

  /** @internal */
  endOf(event: MembershipProgress): either.Either<Exclude<MembershipFailure, Aborted>, Configuration> | null {
    if (isInFlight(event)) return null
    return event._tag === 'Committed' ? either.right(event.configuration) : either.left(event)
  }

  /** @internal */
  indeterminate(): MembershipFailure {
    return { _tag: 'Indeterminate', index: null }
  }

  /** @internal */
  tell(stage: MembershipProgress): void {
    this.stages = [...this.stages.filter((former) => !isReplacedBy(former, stage)), stage]
    this.ended = !isInFlight(stage)
    for (const watcher of [...this.watchers]) {
      watcher.next(stage)
      if (this.ended) watcher.complete()
    }
    if (this.ended && stage._tag !== 'Committed') this.report(stage)
  }
}

/** True for a stage after which the change goes on. */
export const isInFlight = (
  stage: MembershipProgress,
): stage is Exclude<MembershipProgress, { readonly _tag: 'Committed' } | MembershipFailure> =>
  stage._tag === 'Added' || stage._tag === 'CatchingUp' || stage._tag === 'CaughtUp' || stage._tag === 'Joint'

/** True if the stage replaces a former one, because it reports how much more of the log the same server has. */
export const isReplacedBy = (former: MembershipProgress, stage: MembershipProgress): boolean =>
  former._tag === 'CatchingUp' && stage._tag === 'CatchingUp' && former.id === stage.id
