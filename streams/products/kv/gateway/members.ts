import {
  concat,
  defaultIfEmpty,
  defer,
  EMPTY,
  filter,
  finalize,
  map,
  type Observable,
  of,
  type SchedulerLike,
  shareReplay,
  take,
  tap,
  timeout,
  withLatestFrom,
} from 'rxjs'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { type Configuration, isVoter, membersOf } from '../../../../src/raft/state/configuration.js'
import { present } from '../../../base/rx/present.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import type { Membership } from '../../../server/contract/membershipRequest.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import type { ReportedStage } from '../reportedStage.js'
import { plainStage } from '../../../server/members/plainStage.js'
import { type GatewayOutcome, type Indeterminate, indeterminate, type Overloaded } from './outcome.js'
import { isInFlight, type Peers, type Refused } from './peers.js'

export interface MembersOptions {
  readonly server: { readonly raft: Pick<Raft, 'configuration$' | 'read$' | 'state$'> }
  readonly peers: Pick<Peers, 'changeMembers'>
  readonly scheduler: SchedulerLike
  readonly leaderWaitMs: number
  readonly maxRequests: number
}

/** A change of members, which needs the leader. */
export interface ChangeRequest {
  readonly change: Membership
  readonly user: RequestUser | null
  /** The time limit until the first stage. */
  readonly timeoutMs: number
}

/** The beginning of a change of members. */
export type ChangeOutcome =
  /** `stage$` emits the stages. `first` is the first one, which may be a refusal. */
  | { readonly _tag: 'Begun'; readonly first: ReportedStage; readonly stage$: Observable<ReportedStage> }
  | Refused
  | Overloaded
  | Indeterminate
  | Extract<GatewayOutcome, { readonly _tag: 'NoLeader' }>

/** The outcome of a question for the members. */
export type MembersOutcome =
  | { readonly _tag: 'Listed'; readonly configuration: Configuration }
  | Overloaded
  | Extract<GatewayOutcome, { readonly _tag: 'NoLeader' | 'NoAnswer' }>

/** The most stages that come at once, before the client reads them. */
const atOnce = 16

/** The interval at which a request without a leader is tried again. */
const retryMs = 100

/**
 * Brings changes of members to the leader (§6), which may be this server. A change that may have arrived is not sent
 * again. The second one would be refused, and the client would not learn the result of the first.
 */
export class Members {
  private asked = 0

  constructor(
    private readonly options: MembersOptions,
    private readonly leader: () => string | null,
  ) {}

  /** The members, including every change that was acknowledged before the call. Any server can answer. */
  list(timeoutMs: number): Observable<MembersOutcome> {
    const { raft } = this.options.server
    const attempt = (): Observable<MembersOutcome | null> =>
      raft
        .read$(() => present(raft.configuration$)!)
        .progress$.pipe(
          map((read): MembersOutcome | null => {
            if (read._tag === 'Read') return { _tag: 'Listed', configuration: read.value }
            return read._tag === 'Overloaded' ? { _tag: 'Overloaded', limit: read.limit } : null
          }),
        )
    return this.untilDone(attempt, timeoutMs, { _tag: 'NoAnswer', waitedMs: timeoutMs })
  }

  change({ change, user, timeoutMs }: ChangeRequest): Observable<ChangeOutcome> {
    const attempt = (): Observable<ChangeOutcome | null> => {
      const leader = this.leader()
      const asked = leader === null ? null : this.options.peers.changeMembers(leader, change, user)
      const removesItself = leader !== null && (change.remove?.includes(leader) ?? false)
      const stage$ = (removesItself ? this.withEnd(asked, change) : asked)?.pipe(shareReplay({ bufferSize: atOnce, refCount: false }))
      return stage$ === undefined
        ? of(null)
        : stage$.pipe(
            take(1),
            map((first) => begun(first, stage$)),
            defaultIfEmpty(indeterminate),
          )
    }
    return this.untilDone(attempt, timeoutMs, indeterminate)
  }

  /** A leader that removes itself may be gone before it answers. Then the log says whether the change is done. */
  private withEnd(stage$: ReturnType<Peers['changeMembers']>, change: Membership): typeof stage$ {
    if (stage$ === null) return null
    let isOver = false
    const reported$ = stage$.pipe(tap(({ _tag }) => (isOver = !isInFlight(_tag))))
    return concat(
      reported$,
      defer(() => (isOver ? EMPTY : this.committed(change))),
    )
  }

  private committed(change: Membership): Observable<ReportedStage> {
    const { raft } = this.options.server
    return this.list(this.options.leaderWaitMs).pipe(
      withLatestFrom(raft.state$),
      filter(([outcome]) => outcome._tag === 'Listed' && isMadeIn(change, outcome.configuration)),
      map(([, { log }]) => plainStage({ _tag: 'Committed', index: log.configurationIndex, configuration: log.configuration })),
    )
  }

  /** Tries until an attempt has an outcome, or until the request has waited too long for a leader. */
  private untilDone<Outcome>(
    attempt: () => Observable<Outcome | null>,
    timeoutMs: number,
    late: Outcome,
  ): Observable<Outcome | Overloaded | Extract<GatewayOutcome, { readonly _tag: 'NoLeader' }>> {
    const { scheduler, leaderWaitMs, maxRequests } = this.options
    const waitedMs = Math.min(leaderWaitMs, timeoutMs)
    return defer(() => {
      if (this.asked >= maxRequests) return of<Overloaded>({ _tag: 'Overloaded', limit: 'maxRequests' })
      const begunAt = scheduler.now()
      this.asked++
      return defer(attempt).pipe(
        map((outcome) => outcome ?? (scheduler.now() - begunAt < waitedMs ? null : { _tag: 'NoLeader' as const, waitedMs })),
        repeatAfter(retryMs, scheduler),
        filter((outcome) => outcome !== null),
        take(1),
        timeout({ first: timeoutMs, scheduler, with: () => of(late) }),
        finalize(() => this.asked--),
      )
    })
  }
}

/** True if these members show the whole change. New addresses and a new disk do not show. */
const isMadeIn = ({ add = [], promote = [], demote = [], remove = [], move = [] }: Membership, configuration: Configuration): boolean => {
  const members = membersOf(configuration)
  const isMember = (id: string): boolean => members.some((member) => member.id === id)
  const votes = (id: string): boolean => members.some((member) => member.id === id && isVoter(configuration, member))
  return (
    configuration._tag === 'Simple' &&
    move.length === 0 &&
    add.every((server) => isMember(typeof server === 'string' ? server : server.id)) &&
    !remove.some(isMember) &&
    promote.every(votes) &&
    !demote.some(votes)
  )
}

/** Null if nothing was done. */
const begun = (first: ReportedStage | Refused, stage$: Observable<ReportedStage | Refused>): ChangeOutcome | null => {
  if (first._tag === 'AuthRefused') return first
  return first._tag === 'NotLeader' || first._tag === 'Stopped'
    ? null
    : { _tag: 'Begun', first, stage$: stage$ as Observable<ReportedStage> }
}
