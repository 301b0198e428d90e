import { createHash } from 'node:crypto'
import { defer, filter, map, mergeMap, type Observable, type SchedulerLike, take, throwError, throwIfEmpty, timeout } from 'rxjs'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { anonymous, isQuery, type KvCommand, type KvRequest } from '../../../../src/products/kv/command.js'
import { isAnswer, type KvAnswer, type KvRefusal, type KvResult, refusalMessage } from '../../../../src/products/kv/result.js'
import { versionOf } from '../../../../src/products/kv/versions.js'
import { isTemporary } from '../../../../src/raft/error.js'
import { type KvAccess, type Right, rightsFor } from '../auth/access.js'
import type { Gateway } from '../gateway/gateway.js'
import type { GatewayOutcome } from '../gateway/outcome.js'
import type { StoreUsers } from '../auth/storeUsers.js'
import type { KvServer } from '../server/kvServer.js'
import type { ReadOptions } from '../../../sinks/reads.js'
import type { ServerHealth } from '../monitor/health.js'
import type { ClientUrls } from './clientUrls.js'
import type { GrpcCall } from './grpc.js'
import type { ChangeMembers } from './memberChanges.js'
import type { Header } from './messages/kv.js'
import { failure, other, type Status } from './status.js'
import { refusalOfRights, tokenIn, userOf } from './users.js'

/** What all services of the API share. */
export interface EtcdContext {
  readonly server: KvServer
  readonly gateway: Gateway
  readonly health: () => ServerHealth
  /** The users in the store. */
  readonly users: StoreUsers
  /** The operator's users. They count until users are enabled in the store. */
  readonly access: KvAccess
  readonly timeoutMs: number
  readonly scheduler: SchedulerLike
  /** Where each server answers etcd's clients. */
  readonly clientUrls: ClientUrls
  /** The term that this server is in. */
  readonly term: () => number
  /** The numbers of the cluster and of this server. */
  readonly ids: () => Pick<Header, 'clusterId' | 'memberId'>
  readonly changeMembers: ChangeMembers
}

/**
 * The number by which etcd's clients know a member, or the cluster: the first 64 bits of a hash of its name. Two
 * members with one number are as good as impossible, and `Members` would find them.
 */
export const idOf = (name: string): bigint => createHash('sha256').update(name).digest().readBigUInt64BE()

/** In front of every response. `revision` is that of the store when the request was applied. */
export const headerAt = ({ server, term, ids }: EtcdContext, revision: number = server.store().revision): Header => {
  const { clusterId, memberId } = ids()
  return { clusterId, memberId, revision, raftTerm: term() }
}

/** The numbers in each header of a server. They are made again only when the history has changed. */
export const idsOf = (server: Pick<KvServer, 'id' | 'store'>): EtcdContext['ids'] => {
  const memberId = idOf(server.id)
  let history: string | null = null
  let ids = { clusterId: idOf(''), memberId }
  return () => {
    const { historyId } = server.store()
    if (historyId !== history) ids = { clusterId: idOf(historyId ?? ''), memberId }
    history = historyId
    return ids
  }
}

/** Executes a command for the user of this call, here or at the leader. Fails with a `Status`. */
export const execute = (
  context: EtcdContext,
  call: GrpcCall,
  command: KvCommand,
  consistency: Required<ReadOptions>['consistency'] = 'linearizable',
): Observable<KvAnswer> => {
  const { gateway, users, timeoutMs } = context
  // A read stands in no log, so one server answers it alone.
  const version = isQuery(command) ? 1 : versionOf(command)
  const token = tokenIn(call)
  const rights = (): ReadonlyArray<Right> => rightsFor(command)
  const executeFor = (user: RequestUser | undefined): Observable<GatewayOutcome> => {
    const request = { ...asWhole(context.server), caller: anonymous, command, ...(user !== undefined && { user }) }
    return gateway.execute({ request, consistency, timeoutMs })
  }
  // Nearly every call ends here, and waits for nothing.
  if (version === 1 && users.isReady(token)) {
    const user = users.userOf(token)
    const refusal = refusalOfRights(context, token, rights)
    if (refusal !== null) return throwError(() => refusal)
    if (user !== 'InvalidToken') return executeFor(user).pipe(map(answerIn))
  }
  const known$ = defer(() => userOf(context, call, rights()))
  const user$ = version === 1 ? known$ : agreedOn(context, version).pipe(mergeMap(() => known$))
  return user$.pipe(mergeMap(executeFor), map(answerIn))
}

/** Its own port makes a shard a whole etcd, which takes any key: Kubernetes keeps one beside its prefix. */
const asWhole = ({ store }: Pick<KvServer, 'store'>): Pick<KvRequest, 'anyKey'> => (store().shard.prefix === '' ? {} : { anyKey: true })

/** Emits when all servers know the commands of this version. In a new cluster that takes some round trips. */
const agreedOn = ({ server, scheduler, timeoutMs }: EtcdContext, version: number): Observable<unknown> =>
  server.raft.stateMachineVersion$.pipe(
    filter((agreed) => agreed >= version),
    take(1),
    throwIfEmpty(() => failure('Stopped')),
    timeout({ first: timeoutMs, scheduler, with: () => throwError(() => notAgreed) }),
  )
const notAgreed = other('Unavailable', 'some servers run an older release, which does not know this: replace them first')

const answerIn = (outcome: GatewayOutcome): KvAnswer => {
  switch (outcome._tag) {
    case 'Replied':
      return answerOf(outcome.result)
    case 'NoLeader':
      throw failure('NoLeader')
    case 'Overloaded':
      throw failure(isTemporary(outcome.limit) ? 'TooManyRequests' : 'RequestTooLarge')
    case 'NoAnswer':
    case 'Indeterminate':
      throw failure('Timeout')
  }
}

const answerOf = (result: KvResult): KvAnswer => {
  if (!isAnswer(result)) throw statusOf(result)
  return result
}

/** A refusal of the store, in etcd's words where it has any. */
export const statusOf = (refusal: KvRefusal): Status => {
  switch (refusal._tag) {
    case 'Compacted':
    case 'FutureRevision':
    case 'KeyNotFound':
    case 'LeaseNotFound':
    case 'LeaseExists':
      return failure(refusal._tag)
    case 'AuthRefused':
      return failure(refusal.reason)
    case 'KeyEmpty':
      return failure('EmptyKey')
    case 'TxnTooLarge':
      return failure('TooManyOps')
    case 'KeyTooLong':
    case 'ValueTooLarge':
      return failure('RequestTooLarge')
    case 'StoreFull':
    case 'DiskAlarm':
    case 'TooManyLeases':
      return failure('NoSpace')
    default:
      return other('FailedPrecondition', refusalMessage(refusal))
  }
}
