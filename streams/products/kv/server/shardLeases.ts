import {
  AsyncSubject,
  defaultIfEmpty,
  defer,
  filter,
  finalize,
  forkJoin,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  Subject,
  tap,
  timer,
} from 'rxjs'
import { refusalForRoot } from '../../../../src/products/kv/auth/rights.js'
import { anonymous, type KvCommand, type KvRequest } from '../../../../src/products/kv/command.js'
import type { LeaseId } from '../../../../src/products/kv/ids.js'
import { copyTtlMs } from '../../../../src/products/kv/leaseTable.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import { elsewhere, leasesIn } from '../../../../src/products/kv/shard.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { atOnce } from '../../../base/rx/atOnce.js'
import { isFailure, type KvFailure, type KvReply } from '../reply.js'
import { asRoot, type LeaderWork } from './leaderWork.js'
import { duringLead } from '../../../server/life/whileLeading.js'

/*
 * The leases of a sharded store belong to group 0, whose leader has their only clock. Clients grant, renew and revoke
 * them there. A shard puts a copy into its log when a key first needs it, and ends the copy when the lease has ended.
 */

/** The other groups of a sharded store, as a server reaches them. */
export interface OtherGroups {
  /** The shards that may have keys. */
  readonly shards: () => ReadonlyArray<number>
  /** Asks the leader of a group. Emits one reply, soon. A request without a user has all rights. */
  readonly ask: (group: number, request: KvRequest) => Observable<KvReply>
}

/** Executes a request at this server. */
type Submit = (request: KvRequest) => Observable<KvReply>

/** Executes a request with `submit`, and does what its leases need in other groups. It acts at once, and replays. */
export type WithLeases = (request: KvRequest, submit: Submit) => Observable<KvReply>

/** Nothing was done, because another group did not answer. Clients try again. */
const unanswered: KvFailure = { _tag: 'NotLeader', leader: null }

const asUser = ({ user }: Pick<KvRequest, 'user'>, command: KvCommand): KvRequest => ({ ...(user && { user }), caller: anonymous, command })

const all = <T>(works: ReadonlyArray<Observable<T>>): Observable<ReadonlyArray<T>> => forkJoin([...works]).pipe(defaultIfEmpty([]))

const isCopyIn = ({ leases: { leases } }: KvStore, id: LeaseId): boolean => leases.get(id)?.value.ttlMs === copyTtlMs

const askRoot = (others: OtherGroups, id: LeaseId): Observable<KvReply> =>
  others.ask(rootGroup, asUser({}, { _tag: 'ShowLease', id, keys: false }))

/** Adds the keys that a lease has in other groups to the reply of this group. */
const withKeysIn = (others: OtherGroups, groups: ReadonlyArray<number>, request: KvRequest, own: KvReply): Observable<KvReply> =>
  all(groups.map((group) => others.ask(group, asUser(request, request.command)))).pipe(
    map((replies): KvReply => {
      if (replies.some(isFailure)) return unanswered
      const shown = [own, ...replies].filter((reply) => reply._tag === 'LeaseShown')
      const keys = [...new Set(shown.flatMap((reply) => reply.keys))].sort()
      return replies.find(({ _tag }) => _tag === 'AuthRefused') ?? (shown[0] === undefined ? own : { ...shown[0], keys })
    }),
  )

/** Group 0 shows and revokes a lease with its keys in all shards. */
export const withLeasesOfRoot = (others: OtherGroups, store: () => KvStore): WithLeases => {
  const inShards = (request: KvRequest, shards: ReadonlyArray<number>): Observable<ReadonlyArray<KvReply>> =>
    all(shards.map((one) => others.ask(one, request)))

  const withKeys = (request: KvRequest, shown: KvReply): Observable<KvReply> =>
    shown._tag === 'LeaseShown' ? withKeysIn(others, others.shards(), request, shown) : of(shown)
  /** A shard that does not answer ends its copy by itself. The reply to a retry may be about a former lease. */
  const withCopies = (id: LeaseId, silent: ReadonlyArray<number>, revoked: KvReply): Observable<KvReply> => {
    if (revoked._tag !== 'LeaseRevoked' || store().leases.leases.get(id) !== undefined) return of(revoked)
    const shards = others.shards().filter((one) => !silent.includes(one))
    return inShards(asUser({}, { _tag: 'RevokeLease', id }), shards).pipe(
      map((replies) => replies.reduce((sum, reply) => sum + (reply._tag === 'LeaseRevoked' ? reply.deleted : 0), revoked.deleted)),
      map((deleted) => ({ ...revoked, deleted })),
    )
  }
  /** First the shards check the user's rights, with a renewal: it needs the same rights, and changes no copy. */
  const revoke = (request: KvRequest, id: LeaseId, submit: Submit): Observable<KvReply> => {
    const checking = refusalForRoot(store().auth, request.user) === 'PermissionDenied' ? others.shards() : []
    return inShards(asUser(request, { _tag: 'RenewLease', id }), checking).pipe(
      mergeMap((replies) => {
        const denied = replies.find((reply) => reply._tag === 'AuthRefused' && reply.reason === 'PermissionDenied')
        const silent = checking.filter((_, i) => isFailure(replies[i]!))
        return denied === undefined ? submit(request).pipe(mergeMap((revoked) => withCopies(id, silent, revoked))) : of(denied)
      }),
    )
  }

  return (request, submit) => {
    const { command } = request
    if (command._tag === 'ShowLease' && command.keys) return atOnce(submit(request).pipe(mergeMap((shown) => withKeys(request, shown))))
    return command._tag === 'RevokeLease' ? atOnce(revoke(request, command.id, submit)) : submit(request)
  }
}

/** A shard copies the leases that a write names, before the write enters its log. A refusal would be remembered. */
export const withLeasesOfShard = (others: OtherGroups, store: () => KvStore): WithLeases => {
  /** Each emits null when the log says rightly whether there is such a lease. */
  const copying = new Map<LeaseId, Observable<KvFailure | null>>()

  const copy = (id: LeaseId, submit: (command: KvCommand) => Observable<KvReply>): Observable<KvFailure | null> => {
    // A revocation may have passed this shard just before the grant. So ask again.
    const grant = (): Observable<KvReply> =>
      submit({ _tag: 'GrantLease', id, ttlMs: copyTtlMs }).pipe(
        mergeMap((granted) => (isFailure(granted) ? of(granted) : askRoot(others, id))),
        mergeMap((reply) => (reply._tag === 'LeaseNotFound' ? submit({ _tag: 'RevokeLease', id }) : of(reply))),
      )
    const known$ = copying.get(id)
    if (known$ !== undefined) return known$
    const copied$ = new AsyncSubject<KvFailure | null>()
    copying.set(id, copied$)
    askRoot(others, id)
      .pipe(
        mergeMap((reply) => (reply._tag === 'LeaseShown' ? grant() : of(reply))),
        map((reply) => (isFailure(reply) ? unanswered : null)),
        finalize(() => copying.delete(id)),
      )
      .subscribe(copied$)
    return copied$
  }

  /** Group 0 learns only later, from the map, that this shard has given keys to a new one. */
  const withGivenKeys = (request: KvRequest, own: KvReply): Observable<KvReply> => {
    const given = store().shard.given.map(({ group }) => group)
    return own._tag === 'LeaseShown' || own._tag === 'LeaseNotFound' ? withKeysIn(others, given, request, own) : of(own)
  }

  return (request, submit) => {
    const { command } = request
    if (command._tag === 'ShowLease' && command.keys && request.anyKey !== true)
      return atOnce(submit(request).pipe(mergeMap((own) => withGivenKeys(request, own))))
    // A client of etcd has followed its keys to the port of their shard, with its lease.
    if (command._tag === 'RenewLease' && request.anyKey === true && isCopyIn(store(), command.id))
      return atOnce(others.ask(rootGroup, asUser(request, command)))
    const lacking = leasesIn(command).filter((id) => copying.has(id) || store().leases.leases.get(id) === undefined)
    // The etcd port of a shard has leases of its own.
    if (lacking.length === 0 || request.anyKey === true || elsewhere(store().shard, request) !== null) return submit(request)
    const copies = lacking.map((id) => copy(id, (own) => submit(asRoot(store(), own))))
    return atOnce(all(copies).pipe(mergeMap((failures) => (failures.every((one) => one === null) ? submit(request) : of(unanswered)))))
  }
}

export interface CopiesOptions extends LeaderWork {
  readonly store$: Observable<KvStore>
  readonly submit: Submit
  /** Left out: the store was restored without group 0, so its leases have ended. */
  readonly others: OtherGroups | undefined
}

/** The bounds of the time between two questions about a lease. */
const askAfterMs = { min: 100, max: 10_000 }
const maxAsking = 64

/**
 * The leader of a shard asks group 0 about each copy when its lease would end, and revokes it if it has. Without an
 * answer the copy stays: a failure makes lifetimes longer, never shorter. Emits nothing.
 *
 *   group 0   -5----3--x-      the time that is left; x: it has ended
 *   submit    ---------R-      R: RevokeLease
 */
export const endingCopies = ({ role$, store, store$, scheduler, submit, others }: CopiesOptions): Observable<never> => {
  /** Emits the time until the next question. */
  const check = (id: LeaseId): Observable<number> =>
    (others === undefined ? of<KvReply>({ _tag: 'LeaseNotFound', id }) : askRoot(others, id)).pipe(
      mergeMap((reply) => (reply._tag === 'LeaseNotFound' ? submit(asRoot(store(), { _tag: 'RevokeLease', id })) : of(reply))),
      map((reply) => Math.min(askAfterMs.max, askAfterMs.min + (reply._tag === 'LeaseShown' ? reply.leftMs : 0))),
    )
  const ending$ = defer(() => {
    const followed = new Set<LeaseId>()
    const due$ = new Subject<LeaseId>()
    let seen = -1
    const new$ = store$.pipe(
      filter(({ historyId }) => historyId !== null),
      mergeMap(({ leases: { leases }, appliedIndex }) => {
        const granted = leases.usedAfter(seen)
        seen = appliedIndex
        return granted
      }),
      filter((id) => !followed.has(id)),
    )
    const stays = (id: LeaseId): boolean => {
      if (isCopyIn(store(), id)) followed.add(id)
      else followed.delete(id)
      return followed.has(id)
    }
    return merge(due$, new$).pipe(
      filter(stays),
      mergeMap((id) => check(id).pipe(map((ms) => ({ id, ms }))), maxAsking),
      filter(({ id }) => stays(id)),
      mergeMap(({ id, ms }) => timer(ms, scheduler).pipe(tap(() => due$.next(id)))),
    )
  })
  return duringLead(role$, ending$).pipe(ignoreElements())
}
