import { either } from 'fp-ts'
import { defaultIfEmpty, defer, EMPTY, first, map, mergeMap, type Observable, of, type SchedulerLike, timeout } from 'rxjs'
import type { KvRequest } from '../../../../src/products/kv/command.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import { decodeRequest, encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import { givenParts, groupIn, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import { decodeReplies, encodeReplies } from '../batchCodec.js'
import { isFailure, type KvFailure, type KvReply } from '../reply.js'
import type { KvServer } from '../server/kvServer.js'
import { asRoot } from '../server/leaderWork.js'
import type { OtherGroups } from '../server/shardLeases.js'
import type { Raft } from '../../../server/createRaft.js'

/*
 * The servers of different groups ask each other about leases. All machines are members of the map's group, so its
 * connections carry the questions: a byte for their kind, four for the group, and a request.
 */

/** The first byte of these questions. */
export const aboutLeases = 2
const headBytes = 5

/** Longer than most elections, and shorter than the attempt of a client that waits for the answer. */
const waitMs = 1_500
/** A machine that hangs leaves time for the others. */
const attemptMs = 500
const retryMs = 20

const noLeader: KvFailure = { _tag: 'NotLeader', leader: null }

export interface OtherGroupsOptions {
  /** That of the map. */
  readonly raft: Pick<Raft, 'ask' | 'stateMachineVersion$'>
  readonly shards: () => ShardMap
  readonly server: (group: number) => KvServer | undefined
  readonly scheduler: SchedulerLike
}

export const otherGroups = ({ raft, shards, server, scheduler }: OtherGroupsOptions): OtherGroups => {
  /** The map may have no majority, and then names former leaders. */
  const leaders = new Map<number, string>()
  const turns = new Map<number, number>()

  const attempt = (group: number, question: Uint8Array): Observable<KvReply> => {
    const planned = groupIn(shards(), group)
    const machines = Object.keys(planned?.replicas ?? {})
    const turn = turns.get(group) ?? 0
    turns.set(group, turn + 1)
    const to = leaders.get(group) ?? machines[turn % machines.length]
    return ((to === undefined ? null : raft.ask(to, question)) ?? EMPTY).pipe(
      timeout({ first: attemptMs, scheduler, with: () => EMPTY }),
      map((answer) => either.getOrElseW(() => [])(decodeReplies(answer))[0] ?? noLeader),
      defaultIfEmpty(noLeader),
      map((reply) => {
        const leader = isFailure(reply) ? (reply._tag === 'NotLeader' ? reply.leader : null) : to!
        if (leader === null) leaders.delete(group)
        else leaders.set(group, leader)
        return reply
      }),
    )
  }
  return {
    // The log of group 0 knows of a new shard before the map does.
    shards: () => {
      const given = server(rootGroup)?.store().shard.given ?? []
      return [...new Set([...given, ...givenParts(shards())].map(({ group }) => group))]
    },
    ask: (group, request) => {
      const question = questionOf(group, request)
      return defer(() => attempt(group, question)).pipe(
        repeatAfter(retryMs, scheduler),
        first((reply) => !isFailure(reply)),
        timeout({ first: waitMs, scheduler, with: () => of(noLeader) }),
      )
    },
  }
}

const questionOf = (group: number, request: KvRequest): Uint8Array => {
  const bytes = encodeRequest(request)
  const question = new Uint8Array(headBytes + bytes.length)
  question[0] = aboutLeases
  new DataView(question.buffer).setUint32(1, group)
  question.set(bytes, headBytes)
  return question
}

/** Answers such a question with the server of its group here. */
export const answerAboutLeases = (question: Uint8Array, serverOf: OtherGroupsOptions['server']): Observable<Uint8Array> => {
  const request = decodeRequest(question.subarray(headBytes))
  const server = either.isLeft(request) ? undefined : serverOf(new DataView(question.buffer, question.byteOffset).getUint32(1))
  const reply$ = either.isLeft(request) || server === undefined ? of(noLeader) : replyOf(server, request.right)
  return reply$.pipe(map((reply) => encodeReplies([reply])))
}

const replyOf = (server: KvServer, request: KvRequest): Observable<KvReply> => {
  const { command, user } = request
  const submit = (): Observable<KvReply> => server.submit(user === undefined ? asRoot(server.store(), command) : request)
  // A lease whose end is not committed yet may go on under the next leader.
  const certain = (reply: KvReply): KvReply =>
    reply._tag === 'LeaseNotFound' && server.store().leases.leases.get(reply.id) !== undefined ? noLeader : reply
  if (command._tag !== 'RevokeLease') return submit().pipe(map(certain))
  // Most shards have no copy, and need no entry in their logs.
  const shown$ = replyOf(server, { ...request, command: { _tag: 'ShowLease', id: command.id, keys: false } })
  return shown$.pipe(mergeMap((shown) => (shown._tag === 'LeaseShown' ? submit() : of(shown))))
}
