import { either } from 'fp-ts'
import { defaultIfEmpty, EMPTY, expand, map, mergeMap, type Observable, type SchedulerLike } from 'rxjs'
import type { AuthRefusal, RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { isOnClock, type KvRequest } from '../../../../src/products/kv/command.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { present } from '../../../base/rx/present.js'
import type { Membership } from '../../../server/contract/membershipRequest.js'
import type { TransferProgress } from '../../../sinks/leadershipTransfer.js'
import { decodeReplies } from '../batchCodec.js'
import { StatusMetrics } from '../dashboard/state.js'
import type { NotRearranged } from '../notRearranged.js'
import { decodeJson, encodeQuestion, type Question } from '../question.js'
import type { KvReply } from '../reply.js'
import type { KvServer } from '../server/kvServer.js'
import type { ReportedStage } from '../reportedStage.js'
import { indeterminate } from './outcome.js'

/** The leader knows that this user may not do it. Nothing was done. */
export interface Refused {
  readonly _tag: 'AuthRefused'
  readonly reason: AuthRefusal
}

/** How a transfer ended. */
export type TransferEnd = Exclude<TransferProgress, { readonly _tag: 'Started' }> | NotRearranged

/**
 * The other servers, asked on behalf of a client. Each method is null if that server cannot be asked now. Its stream
 * never fails, and unsubscribing undoes nothing.
 */
export interface Peers {
  /** True if this server would answer too late. Then `execute` lets the leader answer. */
  isLate(): boolean
  /** Brings a request to the server that leads. Emits the reply, which is `Indeterminate` if the answer was lost. */
  execute(leader: string, request: KvRequest): Observable<KvReply> | null
  /** Emits the stages of the change. Completes before the last one if an answer was lost. */
  changeMembers(leader: string, change: Membership, user: RequestUser | null): Observable<ReportedStage | Refused> | null
  transfer(leader: string, to: string | null, user: RequestUser | null): Observable<TransferEnd | Refused> | null
  /** Emits the metrics of that server once, or completes without them. */
  metrics(server: string): Observable<StatusMetrics> | null
}

export interface PeersOptions {
  readonly server: Pick<KvServer, 'id' | 'submit' | 'raft'>
  readonly scheduler: SchedulerLike
  /** While this is true, the leader answers. Left out: requests wait until this server has rebuilt its store. */
  readonly isRebuilding?: () => boolean
}

/** While a write to the disk takes longer than this, this server would answer too late. */
const slowMs = 500

/** The changes that were asked for. The ports for HTTP and etcd share the count, so each change has its own name. */
let changes = 0

/**
 * Reaches the other servers over the connections of the log. A follower proposes a write itself, and answers when it
 * has applied it (docs/inside/design.md). While its disk is slow or it rebuilds its store, and for what needs the
 * leader itself, it asks the leader.
 */
export const peersOf = ({ server, scheduler, isRebuilding = () => false }: PeersOptions): Peers => {
  const { raft } = server
  const ask = (to: string, question: Question): Observable<Uint8Array> | null => raft.ask(to, encodeQuestion(question))
  const isDiskSlow = (): boolean => scheduler.now() - (present(raft.state$)?.writeProgress.pending[0]?.askedAt ?? Infinity) > slowMs
  const isLate = (): boolean => isRebuilding() || isDiskSlow()
  return {
    isLate,
    execute: (leader, request) => {
      const needsLeader = isOnClock(request.command)
      const answer$ = needsLeader || isLate() ? ask(leader, { _tag: 'Execute', request: encodeRequest(request) }) : null
      if (answer$ !== null) return answer$.pipe(map(replyIn), defaultIfEmpty(indeterminate))
      return needsLeader ? null : server.submit(request, { forwards: true })
    },
    changeMembers: (leader, change, user) => {
      const name = `${server.id} ${++changes}`
      const first$ = ask(leader, { _tag: 'ChangeMembers', name, user, change })
      if (first$ === null) return null
      return first$.pipe(
        map(stagesIn),
        expand((stages) =>
          isInFlight(stages.at(-1)?._tag) ? (ask(leader, { _tag: 'NextStages', name })?.pipe(map(stagesIn)) ?? EMPTY) : EMPTY,
        ),
        mergeMap((stages) => stages),
      )
    },
    transfer: (leader, to, user) =>
      ask(leader, { _tag: 'Transfer', user, to })?.pipe(
        map((answer) => (decodeJson(answer) as TransferEnd | Refused | undefined) ?? indeterminate),
        defaultIfEmpty(indeterminate),
      ) ?? null,
    metrics: (id) =>
      ask(id, { _tag: 'ShowFigures' })?.pipe(
        map((answer) => StatusMetrics.decode(decodeJson(answer))),
        mergeMap((metrics) => (either.isRight(metrics) ? [metrics.right] : [])),
      ) ?? null,
  }
}

/** The reply in the answer to `Execute`. */
export const replyIn = (answer: Uint8Array): KvReply => {
  const replies = decodeReplies(answer)
  return either.isRight(replies) ? (replies.right[0] ?? indeterminate) : indeterminate
}

const stagesIn = (answer: Uint8Array): ReadonlyArray<ReportedStage | Refused> => {
  const stages = decodeJson(answer)
  return Array.isArray(stages) ? (stages as ReadonlyArray<ReportedStage | Refused>) : []
}

const inFlight: ReadonlySet<string> = new Set<ReportedStage['_tag']>(['Added', 'CatchingUp', 'CaughtUp', 'Joint'])
/** True for the stages that another one follows. */
export const isInFlight = (tag: string | undefined): boolean => tag !== undefined && inFlight.has(tag)
