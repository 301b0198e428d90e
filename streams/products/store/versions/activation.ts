import {
  concatMap,
  distinctUntilChanged,
  firstValueFrom,
  ignoreElements,
  map,
  merge,
  NEVER,
  type Observable,
  of,
  switchMap,
  timer,
} from 'rxjs'
import { BrandedError } from '../../../../src/brandedError.js'
import { members } from '../../../../src/raft/state/configuration.js'
import { leaderOf } from '../../../../src/raft/state/server.js'
import { rolloutEntry } from '../../../../src/products/store/log/entry.js'
import { describeStage, isInProgress, leaderLast, type Stage } from '../../../../src/products/store/versions/rollout.js'
import { type Aborted, aborted, signalIn, type WaitOptions, whenAborted } from '../../../base/abort.js'
import { optional, whole } from '../../../../src/options/checks.js'
import { present } from '../../../base/rx/present.js'
import { type Stopped, stopped } from '../../../sinks/stopped.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { type FormerCode, formerCodeOf } from './formerCode.js'
import { noticedWithinMs } from './coordinator.js'
import type { VersionContext } from './context.js'

/** How far the activation of the next version is, or what holds it up. `message` says the same for people. */
export type Activation = Stage & { readonly message: string }

/** The methods that show and start the activation of a new version (docs/versions.md). */
export interface ActivationApi {
  /**
   * Returns the stage of the next version's activation, as far as this server knows. Null if no member has newer code.
   *
   * The activation does not wait for a learner that has been silent for ten seconds. Update that learner's code before
   * it returns, or it stops. A replica that starts with newer code is not ready for a second, or for up to a minute
   * during `Trying` and `Migrating`. Its jobs and reads wait for that time.
   */
  activation(): Activation | null
  /**
   * Activates a version, or retries its failed migration. The default is the version of this server's code. You can
   * call it on any server. Resolves with the active version once that is at least the requested one, or rejects with an
   * `ActivationError`. An automatic activation is also retried when the failed member restarts.
   */
  activate(version?: number, options?: WaitOptions): Promise<number>
  /**
   * Says which `members` still need an old migration or old reducers to replay their logs. When it names none, you can
   * delete that code. Null if there is no such code.
   */
  formerCode(): FormerCode | null
}

/**
 * The error of `activate` if the version has not become active. After `Aborted` and `Stopped`, an activation that
 * has begun goes on.
 *
 * @example
 * await store.activate(2).catch((error) => {
 *   if (error instanceof ActivationError && error.reason._tag === 'Waiting') console.log(error.reason.members)
 * })
 */
export class ActivationError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.ActivationError'
  override readonly name = 'ActivationError'
  /** True if the version may still become active. */
  readonly mayBeApplied: boolean
  /** False if the migration has failed, or the members lack the version. Asking twice for a version does no harm. */
  readonly mayRepeat: boolean

  constructor(
    /** The stage that holds the version up. `NotDeployed`: it is not the next version of the members. */
    readonly reason:
      | Stage
      /** The version is not the next version of all members, so deploy it first. */
      | { readonly _tag: 'NotDeployed' }
      | Aborted
      | Stopped,
    message: string,
    options?: { readonly cause?: unknown },
  ) {
    super(message, options)
    this.mayRepeat = reason._tag !== 'Failed' && reason._tag !== 'NotDeployed'
    this.mayBeApplied = this.mayRepeat
  }
}

export const activationOf = ({ rollout: { stage }, version }: ReplicaState): Activation | null =>
  stage && { ...stage, message: describeStage(stage, version) }

export const createActivationApi = (context: VersionContext): ActivationApi => ({
  activation: () => activationOf(context.store$.value),
  formerCode: () => formerCodeOf(context),
  activate: async (version, options) => {
    optional(whole())('version', version)
    const goesOn = 'An activation that has begun goes on.'
    const end = await firstValueFrom(
      merge(
        whenAborted(signalIn(options)).pipe(map((cause) => new ActivationError(aborted, `Aborted. ${goesOn}`, { cause }))),
        context.raft.stopped$.pipe(map(() => new ActivationError(stopped, `This store has stopped. ${goesOn}`))),
        context.caughtUp$.pipe(concatMap(() => activateVersion(context, version ?? context.version))),
      ),
    )
    if (typeof end !== 'number') throw end
    return end
  },
})

/**
 * Begins the trial, and waits for its end. `given` is the stage at the call: only a failure before it is tried again.
 */
const activateVersion = (
  context: VersionContext,
  version: number,
  given = context.store$.value.rollout,
): Observable<number | ActivationError> => {
  const { raft, store$, execute, scheduler } = context
  const endIn = ({ rollout: { stage, since }, version: active }: ReplicaState): Observable<number | ActivationError> => {
    // The leader's news of a member that has just started may be on its way.
    const unlessNews = (error: ActivationError): Observable<ActivationError> => timer(noticedWithinMs, scheduler).pipe(map(() => error))
    if (active >= version) return of(active)
    if (isInProgress(stage)) return NEVER
    if (stage?.version !== version) return unlessNews(notDeployed(version, active))
    const heldUp = new ActivationError(stage, describeStage(stage, active))
    if (stage._tag === 'Waiting') return unlessNews(heldUp)
    if (stage._tag === 'Failed' && since !== given.since) return of(heldUp)
    const server = present(raft.state$)!
    const trying: Stage = { _tag: 'Trying', version, members: leaderLast(members(server.log.configuration), leaderOf(server)) }
    return execute(rolloutEntry({ _tag: 'Enter', since, stage: trying })).pipe(ignoreElements())
  }
  return store$.pipe(
    distinctUntilChanged((a, b) => a.rollout === b.rollout && a.version === b.version),
    switchMap(endIn),
  )
}

const notDeployed = (version: number, active: number): ActivationError =>
  new ActivationError(
    { _tag: 'NotDeployed' },
    `Version ${version} is not the next version of all members: deploy it first. Version ${active} stays active.`,
  )
