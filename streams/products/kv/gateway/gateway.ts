import type { either } from 'fp-ts'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { concat, defer, map, mergeMap, type Observable, of, timeout } from 'rxjs'
import type { ReadOptions } from '../../../sinks/reads.js'
import type { KvServer } from '../server/kvServer.js'
import type { KvReply } from '../reply.js'
import { election } from './election.js'
import { type ChangeOutcome, type ChangeRequest, Members, type MembersOptions, type MembersOutcome } from './members.js'
import { type GatewayOutcome, type Indeterminate, indeterminate, type NotLeader } from './outcome.js'
import type { Peers } from './peers.js'
import type { GatewayRequest } from './request.js'
import { Requests, type RequestsOptions } from './requests.js'
import { type TransferOutcome, transferThrough } from './transfers.js'
import { type BeginWatch, Watches, type WatchesOptions, type WatchRefusal, type WatchRequest } from './watches.js'

export interface GatewayOptions extends RequestsOptions, WatchesOptions, MembersOptions {
  readonly peers: Peers
  readonly server: RequestsOptions['server'] & MembersOptions['server'] & WatchesOptions['server'] & Pick<KvServer, 'submitAll'>
}

/** How a batch ended. */
export type BatchOutcome =
  /** A reply for each request, in their order. */
  { readonly _tag: 'Replied'; readonly replies: ReadonlyArray<KvReply> } | NotLeader | Indeterminate

/** A gateway stands between the clients of one protocol and the cluster. It knows nothing of that protocol. */
export interface Gateway {
  /**
   * Brings a request to the leader, or answers a read here. Emits one outcome. Unsubscribing drops the outcome and
   * undoes nothing.
   */
  execute(request: GatewayRequest): Observable<GatewayOutcome>
  /**
   * Executes many requests here, each encoded by `encodeRequest`. They are not forwarded: a client that sends
   * batches knows all servers, and asks the leader itself. Only stale reads need no leader.
   */
  batch(requests: ReadonlyArray<Uint8Array>, timeoutMs: number, how?: ReadOptions): Observable<BatchOutcome>
  /** Makes the leader hand over to `to`, once. With null it chooses. Unsubscribing drops the outcome. */
  transfer(request: { readonly to: string | null; readonly user: RequestUser | null }): Observable<TransferOutcome>
  /** Watches this server. If it cannot, answers the reason. */
  watch(request: WatchRequest): either.Either<WatchRefusal, BeginWatch>
  /** The members of the cluster, as they are now (§6). */
  members(timeoutMs: number): Observable<MembersOutcome>
  /** Brings a change of members to the leader. Unsubscribing stops the progress reports and undoes nothing. */
  changeMembers(request: ChangeRequest): Observable<ChangeOutcome>
  /** The metrics of a server. Null if it cannot be asked now. */
  readonly metrics: Peers['metrics']
  /**
   * Emits why this server takes no batch; null if it does. During an election it waits a little for the result, so that
   * a client need not ask one server after another.
   */
  notLeader(how?: ReadOptions): Observable<NotLeader | null>
  /** The id of the leader, as far as this server knows. */
  leader(): string | null
  counts(): { readonly requests: number; readonly forwarded: number; readonly watches: number }
  /** Ends the timer. Requests without an outcome never get one. */
  stop(): void
}

export const gateway = (options: GatewayOptions): Gateway => {
  const { server, scheduler } = options
  const requests = new Requests(options)
  const watches = new Watches(options)
  const members = new Members(options, () => requests.leader)

  const refusal = (): NotLeader | null => (requests.leader === server.id ? null : { _tag: 'NotLeader', leader: requests.leader })
  const afterElection$ = concat(
    election(server.raft.state$, scheduler),
    defer(() => of(refusal())),
  )
  const notLeader: Gateway['notLeader'] = (how) => (how?.consistency === 'stale' || refusal() === null ? of(null) : afterElection$)
  const executeBatch: Gateway['batch'] = (batch, timeoutMs, how) =>
    server.submitAll(batch, how).pipe(
      map((replies): BatchOutcome => ({ _tag: 'Replied', replies })),
      timeout({ first: timeoutMs, scheduler, with: () => of(indeterminate) }),
    )

  return {
    execute: (request) => requests.execute(request),
    batch: (batch, timeoutMs, how) =>
      defer(() => notLeader(how)).pipe(mergeMap((refused) => (refused === null ? executeBatch(batch, timeoutMs, how) : of(refused)))),
    transfer: (request) => defer(() => transferThrough(options.peers, request, requests.leader)),
    watch: (request) => watches.watch(request),
    members: (timeoutMs) => members.list(timeoutMs),
    changeMembers: (request) => members.change(request),
    metrics: (id) => options.peers.metrics(id),
    notLeader,
    leader: () => requests.leader,
    counts: () => ({ requests: requests.size, forwarded: requests.forwarded, watches: watches.size }),
    stop: () => requests.stop(),
  }
}
