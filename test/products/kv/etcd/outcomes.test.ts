import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { BehaviorSubject, concat, from, identity, map, NEVER, type Observable, of } from 'rxjs'
import { key } from '../../../../src/products/service/key.js'
import { allKeys } from '../../../../src/products/kv/part.js'
import { logIndex, nodeId } from '../../../../src/raft/ids.js'
import { type Configuration, votersOnly } from '../../../../src/raft/state/configuration.js'
import { KvAccess } from '../../../../streams/products/kv/auth/access.js'
import { execute, type EtcdContext, idOf, idsOf } from '../../../../streams/products/kv/etcd/context.js'
import { type GrpcCall, protobuf } from '../../../../streams/products/kv/etcd/grpc.js'
import {
  memberAddRequest,
  memberAddResponse,
  memberListRequest,
  memberRequest,
  membersResponse,
} from '../../../../streams/products/kv/etcd/messages/cluster.js'
import { leaderRequest } from '../../../../streams/products/kv/etcd/messages/concurrency.js'
import type { Message } from '../../../../streams/products/kv/etcd/protobuf.js'
import { clusterService } from '../../../../streams/products/kv/etcd/services/cluster.js'
import { electionService } from '../../../../streams/products/kv/etcd/services/concurrency.js'
import type { Status } from '../../../../streams/products/kv/etcd/status.js'
import type { KvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { record } from '../server/cluster.js'

/* What etcd's clients get when a server has no plain answer. */

const timeoutMs = 5_000
const call: GrpcCall = { headers: {}, codec: protobuf, paused$: of(false), reserve: () => of(undefined) }
const n4 = { id: nodeId('n4'), incarnation: null, peerAddress: { host: '10.0.0.4', port: 7501 } }
const members: Configuration = { ...votersOnly([nodeId('n1')]), learners: [n4] }

interface Fakes {
  readonly outcome?: unknown
  readonly listed?: unknown
  readonly change$?: Observable<unknown>
  readonly agreed$?: Observable<number>
}

/** A server without users. Its gateway gives these answers. */
const server = ({ outcome, listed = { _tag: 'Listed', configuration: members }, change$ = NEVER, agreed$ = of(5) }: Fakes) => {
  const scheduler = new VirtualScheduler()
  const context = {
    server: { store: () => ({ revision: 7, auth: { isEnabled: false }, shard: allKeys }), raft: { stateMachineVersion$: agreed$ } },
    gateway: { execute: () => of(outcome), members: () => of(listed) },
    access: new KvAccess(),
    users: { isReady: () => true, userOf: () => undefined },
    timeoutMs,
    scheduler,
    clientUrls: (id: string) => (id === 'n1' ? 'http://10.0.0.1:2379' : null),
    term: () => 3,
    ids: () => ({ clusterId: 1n, memberId: 2n }),
    changeMembers: () => change$,
  } as unknown as EtcdContext
  return { context, runUntil: (ms: number): void => scheduler.runUntil(ms) }
}

const sentenceOf = ({ error }: { readonly error: unknown }): string | undefined => (error as Status | undefined)?.message
const put = { _tag: 'Put', key: key('a'), value: new Uint8Array(0), prevKv: false } as const

describe('a command', () => {
  const refusals: ReadonlyArray<readonly [string, unknown]> = [
    ['etcdserver: no leader', { _tag: 'NoLeader', waitedMs: 9 }],
    ['etcdserver: too many requests', { _tag: 'Overloaded', limit: 'maxRequests' }],
    ['etcdserver: request timed out', { _tag: 'NoAnswer', waitedMs: 9 }],
    ['etcdserver: request timed out', { _tag: 'Indeterminate' }],
  ]
  const replies: ReadonlyArray<readonly [string, unknown]> = [
    ['etcdserver: mvcc: required revision has been compacted', { _tag: 'Compacted' }],
    ['etcdserver: mvcc: required revision is a future revision', { _tag: 'FutureRevision' }],
    ['etcdserver: key not found', { _tag: 'KeyNotFound' }],
    ['etcdserver: requested lease not found', { _tag: 'LeaseNotFound' }],
    ['etcdserver: lease already exists', { _tag: 'LeaseExists' }],
    ['etcdserver: permission denied', { _tag: 'AuthRefused', reason: 'PermissionDenied' }],
    ['etcdserver: key is not provided', { _tag: 'KeyEmpty' }],
    ['etcdserver: too many operations in txn request', { _tag: 'TxnTooLarge' }],
    ['etcdserver: request is too large', { _tag: 'KeyTooLong' }],
    ['etcdserver: request is too large', { _tag: 'ValueTooLarge' }],
    ['etcdserver: mvcc: database space exceeded', { _tag: 'StoreFull' }],
    ['etcdserver: mvcc: database space exceeded', { _tag: 'DiskAlarm', servers: ['n1'] }],
    ['etcdserver: mvcc: database space exceeded', { _tag: 'TooManyLeases' }],
  ]
  it.each([...refusals, ...replies.map(([sentence, result]) => [sentence, { _tag: 'Replied', result }] as const)])(
    'fails with "%s" for %j',
    (sentence, outcome) => {
      expect(sentenceOf(record(execute(server({ outcome }).context, call, put)))).toBe(sentence)
    },
  )

  it('of a later version waits until every server knows it, and not for ever', () => {
    const outcome = { _tag: 'Replied', result: { _tag: 'LeaseRevoked', revision: 8, deleted: 0 } }
    const agreed$ = new BehaviorSubject(2)
    const { context, runUntil } = server({ outcome, agreed$ })
    const revoke = { _tag: 'RevokeLease', id: 'a' as never } as const
    const answered = record(execute(context, call, revoke))
    runUntil(timeoutMs - 1)
    expect(answered).toMatchObject({ values: [], error: undefined })
    agreed$.next(3)
    expect(answered.values).toEqual([outcome.result])

    agreed$.next(2)
    const refused = record(execute(context, call, revoke))
    runUntil(2 * timeoutMs)
    expect(sentenceOf(refused)).toContain('some servers run an older release')
  })
})

/** What a method of the service Cluster answers. */
const asked = <Request, Response>(
  context: EtcdContext,
  name: string,
  [request, response]: readonly [Message<Request>, Message<Response>],
  value: Request,
) => record(clusterService(context)[name]!(of(request.encode(value)), call).pipe(map(response.decode)))
const promotion = [memberRequest, membersResponse] as const

describe('a change of members', () => {
  const invalid = (why: string) => ({ _tag: 'InvalidChange', why, ids: ['n4'] })
  it.each([
    ['etcdserver: member not found', invalid('NoMember')],
    ['etcdserver: member ID already exist', invalid('AlreadyMember')],
    ['etcdserver: can only promote a learner member', invalid('NoLearner')],
    ['etcdserver: re-configuration failed due to not enough started members', invalid('NoVoterLeft')],
    ['etcdserver: can only promote a learner member which is in sync with leader', { _tag: 'NotCaughtUp' }],
    ['etcdserver: can only promote a learner member which is in sync with leader', { _tag: 'UnknownIncarnation' }],
    ['etcdserver: no leader', { _tag: 'NotLeader', leader: null }],
    ['etcdserver: no leader', { _tag: 'Stopped' }],
    ['etcdserver: request timed out', { _tag: 'Indeterminate', index: null }],
    ['etcdserver: unhealthy cluster', { _tag: 'TermNotCommitted' }],
    ['etcdserver: unhealthy cluster', { _tag: 'ChangeInFlight', index: logIndex(3) }],
  ])('fails with "%s" for %j', (sentence, stage) => {
    const { context } = server({ change$: of(stage) })
    expect(sentenceOf(asked(context, 'MemberPromote', promotion, { id: idOf('n4') }))).toBe(sentence)
  })

  it('has its end in time, or fails', () => {
    const { context, runUntil } = server({})
    const removed = asked(context, 'MemberRemove', promotion, { id: idOf('n4') })
    runUntil(timeoutMs - 1)
    expect(removed.error).toBeUndefined()
    runUntil(timeoutMs)
    expect(sentenceOf(removed)).toBe('etcdserver: request timed out')
    const broken = server({ change$: from([{ _tag: 'Joint' }]) })
    expect(sentenceOf(asked(broken.context, 'MemberRemove', promotion, { id: idOf('n4') }))).toBe('etcdserver: request timed out')
  })

  it('promotes a learner that is ready within a second', () => {
    const catchingUp$ = concat(of({ _tag: 'CatchingUp' }), NEVER)
    const slow = server({ change$: catchingUp$ })
    const refused = asked(slow.context, 'MemberPromote', promotion, { id: idOf('n4') })
    slow.runUntil(999)
    expect(refused.error).toBeUndefined()
    slow.runUntil(1_000)
    expect(sentenceOf(refused)).toContain('in sync with leader')
    const ready = server({ change$: from([{ _tag: 'CatchingUp' }, { _tag: 'CaughtUp' }, { _tag: 'Committed' }]) })
    expect(asked(ready.context, 'MemberPromote', promotion, { id: idOf('n4') }).values).toMatchObject([
      { members: [{ name: 'n1' }, { name: 'n4', isLearner: false }] },
    ])
  })

  it('has added a learner as soon as it is one', () => {
    const { context } = server({ change$: concat(of({ _tag: 'Added' }), NEVER) })
    const added = [memberAddRequest, memberAddResponse] as const
    const { values } = asked(context, 'MemberAdd', added, { peerUrls: ['http://n5@10.0.0.5:7501'], isLearner: false })
    const n5 = { id: idOf('n5'), name: 'n5', peerUrls: ['http://10.0.0.5:7501'], isLearner: true }
    expect(values).toMatchObject([{ header: { revision: 7, raftTerm: 3 }, member: n5, members: [{ name: 'n1' }, { name: 'n4' }, n5] }])
  })
})

describe('the list of members', () => {
  const listed = [memberListRequest, membersResponse] as const

  it('has the addresses that are known', () => {
    expect(asked(server({}).context, 'MemberList', listed, { linearizable: true }).values).toMatchObject([
      {
        members: [
          { name: 'n1', peerUrls: [], clientUrls: ['http://10.0.0.1:2379'], isLearner: false },
          { name: 'n4', peerUrls: ['http://10.0.0.4:7501'], clientUrls: [], isLearner: true },
        ],
      },
    ])
  })

  it.each([
    ['etcdserver: too many requests', { _tag: 'Overloaded', limit: 'maxReads' }],
    ['etcdserver: no leader', { _tag: 'NoLeader', waitedMs: 9 }],
  ])('fails with "%s" for %j', (sentence, outcome) => {
    expect(sentenceOf(asked(server({ listed: outcome }).context, 'MemberList', listed, { linearizable: true }))).toBe(sentence)
  })
})

it('an election is looked at again if the store has forgotten what came since', () => {
  const outcome = { _tag: 'Replied', result: { _tag: 'Ranged', revision: 7, kvs: [], more: false, count: null } }
  const { context } = server({ outcome })
  const begun = [either.left({ _tag: 'Compacted', compactRevision: 9 }), either.right(() => NEVER)]
  const watching = {
    ...context,
    gateway: { ...context.gateway, watch: () => begun.shift() },
    users: { ...context.users, whileAllowed: () => identity },
  } as unknown as EtcdContext
  const request = leaderRequest.encode({ name: Buffer.from('jobs') })
  const { error } = record(electionService(watching, () => 0)['Observe']!(of(request), call))
  expect([error, begun]).toEqual([undefined, []])
})

it('the number of a cluster is that of its history, also after it is made anew', () => {
  let history: string | null = null
  const ids = idsOf({ id: 'n1', store: () => ({ historyId: history }) } as unknown as KvServer)
  const numbers = [null, 'first', 'first', 'second'].map((next) => {
    history = next
    return ids()
  })
  expect(numbers).toEqual(['', 'first', 'first', 'second'].map((name) => ({ clusterId: idOf(name), memberId: idOf('n1') })))
})
