import {
  defer,
  filter,
  first,
  identity,
  map,
  mergeMap,
  type MonoTypeOperatorFunction,
  type Observable,
  type SchedulerLike,
  throwError,
  timeout,
} from 'rxjs'
import { type Configuration, isVoter, membersOf } from '../../../../../src/raft/state/configuration.js'
import { isFailure } from '../../json/members.js'
import type { ReportedFailure, ReportedStage } from '../../reportedStage.js'
import { present } from '../../../../base/rx/present.js'
import type { Membership } from '../../../../server/contract/membershipRequest.js'
import { membershipFailure } from '../../../../sinks/membershipProgress.js'
import type { ClientUrls } from '../clientUrls.js'
import { type EtcdContext, headerAt, idOf } from '../context.js'
import { type GrpcCall, type Method, unary } from '../grpc.js'
import { newcomerIn, urlAt } from '../memberUrls.js'
import {
  type member,
  memberAddRequest,
  memberAddResponse,
  memberListRequest,
  memberRequest,
  membersResponse,
  memberUpdateRequest,
} from '../messages/cluster.js'
import type { MessageOf } from '../protobuf.js'
import { failure, other, type Status } from '../status.js'
import { allowed, allowedHere, tokenIn } from '../users.js'

type Member = MessageOf<typeof member>

/** The members, as etcd's clients know them. */
const wireMembers = (configuration: Configuration, clientUrls: ClientUrls): ReadonlyArray<Member> => {
  return membersOf(configuration).map((member) => {
    const { id, peerAddress } = member
    const clientUrl = clientUrls(id)
    return {
      id: idOf(id),
      name: id,
      peerUrls: peerAddress === undefined ? [] : [urlAt(peerAddress)],
      clientUrls: clientUrl === null ? [] : [clientUrl],
      isLearner: !isVoter(configuration, member),
    }
  })
}

/** The members as this server knows them. */
const knownMembers = ({ server, clientUrls }: EtcdContext): ReadonlyArray<Member> => {
  const configuration = present(server.raft.configuration$)
  if (configuration === null) throw failure('Stopped')
  return wireMembers(configuration, clientUrls)
}

/** The members after every change that was acknowledged before. A majority has to answer. */
const presentMembers = ({ gateway, timeoutMs, clientUrls }: EtcdContext): Observable<ReadonlyArray<Member>> =>
  gateway.members(timeoutMs).pipe(
    map((outcome) => {
      if (outcome._tag !== 'Listed') throw failure(outcome._tag === 'Overloaded' ? 'TooManyRequests' : 'NoLeader')
      return wireMembers(outcome.configuration, clientUrls)
    }),
  )

/** A learner that is not ready to vote within this time is refused. A ready one gets its answer at once. */
const readyMs = 1_000

/** The service Cluster. The answer to a change has the members as the change leaves them. */
export const clusterService = (context: EtcdContext): Readonly<Record<string, Method>> => {
  const members = () => presentMembers(context)
  const answered = (all: ReadonlyArray<Member>) => ({ header: headerAt(context), members: all })
  const changed = changesOf(context)
  /** Looks up the member `id` for a user with the role `root`, and answers with what `change` makes of the members. */
  const changing = (
    call: GrpcCall,
    id: bigint,
    change: (member: Member, others: ReadonlyArray<Member>) => Observable<ReadonlyArray<Member>>,
  ): Observable<MessageOf<typeof membersResponse>> =>
    allowed(context, call, 'root').pipe(
      mergeMap(members),
      mergeMap((all) => {
        const member = all.find((one) => one.id === id)
        if (member === undefined) throw failure('MemberNotFound')
        return change(
          member,
          all.filter((one) => one !== member),
        )
      }),
      map(answered),
    )
  return {
    MemberList: unary(memberListRequest, membersResponse, ({ linearizable }, call) =>
      (linearizable
        ? allowed(context, call, 'anyUser').pipe(mergeMap(members))
        : allowedHere(context, call, 'anyUser').pipe(map(() => knownMembers(context)))
      ).pipe(map(answered)),
    ),
    MemberAdd: unary(memberAddRequest, memberAddResponse, ({ peerUrls, isLearner }, call) =>
      allowed(context, call, 'root').pipe(
        mergeMap(members),
        mergeMap((all) => {
          const newcomer = newcomerIn(peerUrls)
          const { id: name, peerAddress } = newcomer
          const url = urlAt(peerAddress)
          // Each newcomer begins as a learner, and votes when it has caught up.
          const member: Member = { id: idOf(name), name, peerUrls: [url], clientUrls: [], isLearner: true }
          if (all.some((one) => one.id === member.id)) throw failure('MemberExists')
          if (all.some((one) => one.peerUrls.includes(url))) throw failure('PeerUrlExists')
          return changed(call, { add: [{ ...newcomer, learner: isLearner }] }, 'Added').pipe(
            map(() => ({ ...answered([...all, member]), member })),
          )
        }),
      ),
    ),
    MemberRemove: unary(memberRequest, membersResponse, ({ id }, call) =>
      changing(call, id, ({ name }, others) => changed(call, { remove: [name] }, 'Committed').pipe(map(() => others))),
    ),
    MemberUpdate: unary(memberUpdateRequest, membersResponse, ({ id, peerUrls }, call) =>
      changing(call, id, ({ name, peerUrls: present }) => {
        if (present.length === peerUrls.length && present.every((url) => peerUrls.includes(url))) return members()
        throw other('FailedPrecondition', `${name} keeps its address: change it with rxraft member move`)
      }),
    ),
    MemberPromote: unary(memberRequest, membersResponse, ({ id }, call) =>
      changing(call, id, (member, others) => {
        if (!member.isLearner) throw failure('NoLearner')
        return changed(call, { promote: [member.name] }, 'Committed').pipe(map(() => [...others, { ...member, isLearner: false }]))
      }),
    ),
  }
}

/** Changes the members for the user of the call. Emits when the change has come to `end`. */
const changesOf =
  ({ changeMembers, scheduler, timeoutMs }: EtcdContext) =>
  (call: GrpcCall, change: Membership, end: ReportedStage['_tag']): Observable<unknown> =>
    defer(() => changeMembers(change, tokenIn(call))).pipe(
      map((stage) => {
        if (isFailure(stage)) throw statusOfChange(stage)
        return stage
      }),
      change.promote === undefined ? identity : readyOrRefused(scheduler),
      first(({ _tag }) => _tag === end, null),
      timeout({ first: timeoutMs, scheduler, with: () => throwError(() => failure('Timeout')) }),
      map((stage) => {
        if (stage === null) throw failure('Timeout')
      }),
    )

const readyOrRefused =
  (scheduler: SchedulerLike): MonoTypeOperatorFunction<ReportedStage> =>
  (stage$) =>
    stage$.pipe(
      filter(({ _tag }) => _tag !== 'CatchingUp'),
      timeout({ first: readyMs, scheduler, with: () => throwError(() => failure('LearnerNotReady')) }),
    )

const statusOfChange = (reason: ReportedFailure): Status => {
  switch (reason._tag) {
    case 'InvalidChange': {
      const known = {
        NoMember: 'MemberNotFound',
        AlreadyMember: 'MemberExists',
        NoLearner: 'NoLearner',
        NoVoterLeft: 'NotEnoughStarted',
      } as const
      const name = (known as Partial<Record<typeof reason.why, (typeof known)[keyof typeof known]>>)[reason.why]
      return name === undefined ? other('FailedPrecondition', membershipFailure(reason)) : failure(name)
    }
    case 'NotRearranged':
      return other('FailedPrecondition', reason.message)
    case 'NotCaughtUp':
    case 'UnknownIncarnation':
      return failure('LearnerNotReady')
    case 'NotLeader':
    case 'Stopped':
      return failure('NoLeader')
    case 'Indeterminate':
      return failure('Timeout')
    default:
      return failure('Unhealthy')
  }
}
