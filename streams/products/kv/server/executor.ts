import { AsyncSubject, BehaviorSubject, first, map, mergeMap, type Observable, of, type SchedulerLike, timeout } from 'rxjs'
import { either } from 'fp-ts'
import { declined } from '../../../../src/products/kv/alarms.js'
import { userNow } from '../../../../src/products/kv/auth/rights.js'
import { editionOf } from '../../../../src/products/kv/auth/state.js'
import { isOnClock, isQuery, type KvCommand, type KvRequest, type OnClock } from '../../../../src/products/kv/command.js'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { isOfDivision } from '../../../../src/products/kv/division/commands.js'
import { isOther } from '../../../../src/products/kv/histories.js'
import { decodeRequest, encodeRequest, inNameOf } from '../../../../src/products/kv/requestCodec.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { versionOfRequest } from '../../../../src/products/kv/versions.js'
import type { Proposal, ProposalProgress } from '../../../sinks/proposal.js'
import type { ReadOptions } from '../../../sinks/reads.js'
import type { KvFailure, KvReply } from '../reply.js'
import type { Read } from './reads.js'
import type { WithLeases } from './shardLeases.js'

export interface ExecutorOptions {
  readonly propose: (command: Uint8Array) => Proposal<KvResult>
  readonly read: Read
  readonly store: () => KvStore
  /** Answers from the clock of the leases, on a leader. */
  readonly onClock: (command: OnClock, user: RequestUser | undefined) => Observable<KvReply>
  /** The version of commands that every server knows. It rises, and in a new cluster that takes some round trips. */
  readonly version$: Observable<number>
  readonly scheduler: SchedulerLike
  /** Emits when this edition of the users and roles counts in all groups. Left out: there is one group. */
  readonly usersTaken?: (edition: number) => Observable<unknown>
  /** Does what the leases of a request need in other groups. Left out: there is one group. */
  readonly withLeases?: WithLeases
  /** Why this server takes no writes of clients; null if it does. `forwards`: it may pass them on to its leader. */
  readonly refusal: (forwards: boolean) => KvFailure | null
  /** True while the results of this store may be wrong. Left out: never. */
  readonly isOutvoted?: () => boolean
}

/** How a request is executed. */
export interface SubmitOptions extends ReadOptions {
  /**
   * True: a follower proposes a write to its leader, and answers when it has applied it itself. Default false: the
   * reply is `NotLeader`. The commands that need the leader's clock, `RenewLease` and `ShowLease`, are never forwarded.
   */
  readonly forwards?: boolean
}

/** Commands that a client may not give, and why. */
const forServersAlone: Partial<Readonly<Record<KvCommand['_tag'], string>>> = {
  Expire: 'only the leader itself may expire sessions',
  BeginHistory: 'only the leader itself may begin a history',
  GiveUp: 'only the leader itself may give keys to another group',
  TakeUsers: 'only the leader itself may take the users of group 0',
  SetAlarm: 'only the servers themselves may set an alarm',
  CheckHashes: 'only the leader itself may begin a hash check',
  ReportHash: 'only the servers themselves may report a hash',
  Decline: 'only the leader itself may decline a command',
  NoteLeases: 'only the leader itself may note what leases have left',
  BeginLimits: 'only the leader itself may begin the limits: set them',
}

/**
 * Executes requests, each at once and only once: reads by reading, everything else through the log. Replays the
 * reply.
 */
export const executor = ({ propose, read, store, scheduler, refusal, usersTaken = () => of(null), ...options }: ExecutorOptions) => {
  const version$ = new BehaviorSubject(1)
  options.version$.subscribe(version$)
  const write = (request: KvRequest, bytes: Uint8Array, forwards = false): Observable<KvReply> => {
    const { history, user, command } = request
    const reason = isOfDivision(command) ? 'only the leader itself may divide a group' : forServersAlone[command._tag]
    if (reason !== undefined) return of({ _tag: 'Malformed', reason })
    if (versionOfRequest(request) > version$.value) return whenAgreed(request, bytes, forwards)
    const failure = refusal(forwards && !isOnClock(command))
    if (failure !== null) return of(failure)
    if (isOnClock(command)) return isOther(store(), history) ? of({ _tag: 'OtherHistory' }) : options.onClock(command, user)
    const reply$ = new AsyncSubject<KvReply>()
    const { alarms } = store()
    const isDeclined = alarms.length > 0 && (command._tag === 'Put' || command._tag === 'Append')
    const respond = (reply: KvReply): void => {
      const again = isLate(reply) ? userNow(store().auth, user) : user
      // The store never takes the refused entry later on. So this is safe to try again.
      if (again !== undefined && again !== user) write({ ...request, user: again }, inNameOf(bytes, again), forwards).subscribe(reply$)
      else if (reply._tag === 'AuthChanged') whenTaken(reply).subscribe(reply$)
      else {
        reply$.next(reply)
        reply$.complete()
      }
    }
    propose(isDeclined ? declined(bytes, alarms) : bytes).follow((event) => {
      const reply = replyIn(event)
      if (reply !== null) respond(event._tag === 'Applied' && options.isOutvoted?.() === true ? { _tag: 'Indeterminate' } : reply)
    })
    return reply$
  }

  const writeOfClient = (request: KvRequest, bytes: Uint8Array, forwards = false): Observable<KvReply> =>
    options.withLeases === undefined || refusal(forwards) !== null
      ? write(request, bytes, forwards)
      : options.withLeases(request, (one) => write(one, one === request ? bytes : encodeRequest(one), forwards))

  /** A right that was taken away must count everywhere when the client has its answer. */
  const whenTaken = (reply: KvReply): Observable<KvReply> =>
    usersTaken(editionOf(store().auth)).pipe(
      map(() => reply),
      timeout({ first: takeMs, scheduler, with: () => of<KvReply>({ _tag: 'Indeterminate' }) }),
    )

  /** The same as soon as every server knows the command. A server of an older release never will. */
  const whenAgreed = (request: KvRequest, bytes: Uint8Array, forwards: boolean): Observable<KvReply> => {
    const reply$ = new AsyncSubject<KvReply>()
    version$
      .pipe(
        first((version) => version >= versionOfRequest(request), null),
        timeout({ first: agreeMs, scheduler, with: () => of(null) }),
        mergeMap((version) => (version === null ? of(tooNew) : write(request, bytes, forwards))),
      )
      .subscribe(reply$)
    return reply$
  }

  return {
    submit: (request: KvRequest, how: SubmitOptions = {}): Observable<KvReply> => {
      const { command } = request
      return isQuery(command) ? read({ ...request, command }, how) : writeOfClient(request, encodeRequest(request), how.forwards)
    },
    /** Decode the request here. So invalid bytes never enter the log, and reads do not use it. */
    submitBytes: (bytes: Uint8Array, how: Parameters<Read>[1]): Observable<KvReply> => {
      const decoded = decodeRequest(bytes)
      if (either.isLeft(decoded)) return of({ _tag: 'Malformed', reason: `${decoded.left.reason} (at byte ${decoded.left.at})` })
      const { command } = decoded.right
      return isQuery(command) ? read({ ...decoded.right, command }, how) : writeOfClient(decoded.right, bytes)
    },
  }
}

/** True if users or roles were changed after the user of a request was known, and before it was applied. */
const isLate = (reply: KvReply): boolean => reply._tag === 'AuthRefused' && reply.reason === 'AuthOldRevision'

/** The time limit for a new cluster to agree on the version of commands. */
const agreeMs = 2_000

/** The time limit for all groups of a store to take a change of users. It counts in each that has, and later in all. */
const takeMs = 5_000

const tooNew: KvReply = { _tag: 'Malformed', reason: 'some servers run an older release, which does not know it: replace them first' }

/** The reply at the end of a proposal; null while it goes on. */
const replyIn = (event: ProposalProgress<KvResult>): KvReply | null => {
  switch (event._tag) {
    case 'Applied':
      return event.result
    case 'NotLeader':
    case 'Overloaded':
      return event
    case 'Transferring':
    case 'Stopped':
      return { _tag: 'NotLeader', leader: null }
    case 'Indeterminate':
      return { _tag: 'Indeterminate' }
    case 'Appended':
    case 'Committed':
      return null
  }
}
