import { either } from 'fp-ts'
import { defer, EMPTY, filter, map, type Observable, of, Subject, take } from 'rxjs'
import type { AuthRefusal, RequestUser } from '../../../../src/products/kv/auth/commands.js'
import { refusalForRoot, userNow } from '../../../../src/products/kv/auth/rights.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { HashAlarm } from '../../service/hashCheck/alarm.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import { isReplacedBy, type MembershipStory } from '../../../sinks/membershipProgress.js'
import { encodeReplies } from '../batchCodec.js'
import { StatusMetrics } from '../dashboard/state.js'
import { ledByMap, undoneByMap } from '../notRearranged.js'
import { decodeQuestion, encodeJson, type Question } from '../question.js'
import type { KvReply } from '../reply.js'
import type { SubmitOptions } from './executor.js'
import type { ReportedStage } from '../reportedStage.js'
import { plainStage } from '../../../server/members/plainStage.js'

export interface PeerAnswersOptions {
  readonly raft: Pick<Raft, 'changeMembership' | 'transferLeadership' | 'metrics$'>
  readonly store: () => KvStore
  readonly requests: { submitBytes(request: Uint8Array, options: SubmitOptions): Observable<KvReply> }
  /** True in a sharded store: its map decides on the members and the leader. */
  readonly hasMap: boolean
  /** The watches that are open here. */
  readonly watches: () => number
  readonly hashAlarm?: () => HashAlarm | null
  /** The layout of the images that this server takes. */
  readonly layout?: () => string | null
}

/** The most changes of members whose stages are kept for the servers that asked. Only one at a time can go on. */
const maxChanges = 16

/** Answers what other servers ask for their clients. A server asks itself in the same way. */
export const peerAnswers = ({ raft, store, requests, hasMap, watches, hashAlarm, layout }: PeerAnswersOptions) => {
  const changes = new Map<string, UnsentStages>()
  const refusalOf = (user: RequestUser | null): AuthRefusal | null => {
    const { auth } = store()
    return refusalForRoot(auth, userNow(auth, user ?? undefined))
  }
  const changeMembers = ({ name, user, change }: Extract<Question, { readonly _tag: 'ChangeMembers' }>): Observable<Uint8Array> => {
    const reason = refusalOf(user)
    if (reason !== null) return of(encodeJson([{ _tag: 'AuthRefused', reason }]))
    const refusal = hasMap ? undoneByMap(change) : null
    if (refusal !== null) return of(encodeJson([refusal]))
    const [oldest] = changes.keys()
    if (changes.size >= maxChanges) changes.delete(oldest!)
    const unsent = new UnsentStages(raft.changeMembership(change))
    changes.set(name, unsent)
    return unsent.next().pipe(map(encodeJson))
  }
  const answer = (question: Question): Observable<Uint8Array> => {
    switch (question._tag) {
      case 'Execute':
        return requests.submitBytes(question.request, {}).pipe(map((reply) => encodeReplies([reply])))
      case 'ChangeMembers':
        return changeMembers(question)
      case 'NextStages':
        return (changes.get(question.name)?.next() ?? of(forgotten)).pipe(map(encodeJson))
      case 'Transfer': {
        const reason = refusalOf(question.user)
        if (reason !== null) return of(encodeJson({ _tag: 'AuthRefused', reason }))
        if (hasMap) return of(encodeJson(ledByMap))
        const end$ = raft.transferLeadership(question.to ?? undefined).progress$
        return end$.pipe(
          filter(({ _tag }) => _tag !== 'Started'),
          map(encodeJson),
        )
      }
      case 'ShowLayout':
        return of(encodeJson(layout?.() ?? null))
      case 'ShowFigures':
        return raft.metrics$.pipe(
          take(1),
          map((metrics) => {
            const { revision, keys, clients, alarms } = store()
            const shown = { revision, keys: keys.size, sessions: clients.sessions.size, alarms, watches: watches() }
            const found = hashAlarm?.()
            return encodeJson(StatusMetrics.encode({ ...metrics, ...shown, ...(found && { hashAlarms: [found] }) }))
          }),
        )
    }
  }
  return (asked: Uint8Array): Observable<Uint8Array> => {
    const question = decodeQuestion(asked)
    return either.isLeft(question) ? EMPTY : answer(question.right)
  }
}

const forgotten: ReadonlyArray<ReportedStage> = [{ _tag: 'Indeterminate', index: null }]

/** The stages of a change of members that were not yet sent to the server which asked for it. */
class UnsentStages {
  private stages: ReadonlyArray<Parameters<typeof plainStage>[0]> = []
  private readonly added$ = new Subject<null>()

  constructor({ progress$ }: MembershipStory) {
    progress$.subscribe((stage) => {
      this.stages = [...this.stages.filter((former) => !isReplacedBy(former, stage)), stage]
      this.added$.next(null)
    })
  }

  /** Emits once, as soon as there is a stage. */
  next(): Observable<ReadonlyArray<ReportedStage>> {
    return defer(() => (this.stages.length > 0 ? of(null) : this.added$)).pipe(
      take(1),
      map(() => {
        const reported = this.stages.map(plainStage)
        this.stages = []
        return reported
      }),
    )
  }
}
