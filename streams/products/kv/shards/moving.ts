import {
  auditTime,
  concat,
  defer,
  EMPTY,
  filter,
  forkJoin,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  take,
  takeUntil,
  timeout,
} from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { MembersChange } from '../../../../src/products/kv/shards/duties.js'
import type { NewMachine } from '../../../../src/products/kv/shards/map.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import { replyIn } from '../gateway/peers.js'
import { readOfNothing } from '../gateway/request.js'
import { encodeQuestion } from '../question.js'
import { isFailure } from '../reply.js'
import type { KvServer } from '../server/kvServer.js'

/*
 * A leader knows how much of the log a replica has, but not how much it has applied. A replica that has just started
 * may need seconds for that. So the leader asks it for a linearizable read before the group relies on it.
 */

export interface MovingOptions {
  readonly server: KvServer
  /** A machine with its addresses. */
  readonly memberOf: (id: string) => NewMachine
  readonly scheduler: SchedulerLike
}

/** The steps in which the leader of a group gives work to other machines. A step may end without having done it. */
export interface Moving {
  /** Makes a voter the leader. */
  readonly handOver: (to: string) => Observable<unknown>
  /** Makes the next part of a change. If the leader leaves, one of `heirs` makes it. `changed$` may end a wait. */
  readonly changeMembers: (change: MembersChange, heirs: ReadonlyArray<string>, changed$: Observable<unknown>) => Observable<unknown>
}

const aRead = encodeQuestion({ _tag: 'Execute', request: encodeRequest({ caller: anonymous, command: readOfNothing }) })
const answerMs = 1_000
const askAgainMs = 50
/** After that a learner votes although it is behind. An overloaded group must get its replicas too. */
const maxApplyingMs = 30_000

export const moving = ({ server, memberOf, scheduler }: MovingOptions): Moving => {
  const { raft } = server

  /** Emits if the machine answers a read in time. */
  const serves = (id: string): Observable<unknown> =>
    defer(() => raft.ask(id, aRead) ?? EMPTY).pipe(
      timeout({ first: answerMs, scheduler, with: () => EMPTY }),
      filter((answer) => !isFailure(replyIn(answer))),
    )

  /** Writes wait during a transfer, and then until the new leader has applied its log. */
  const handOver = (to: string): Observable<unknown> => serves(to).pipe(mergeMap(() => raft.transferLeadership(to).progress$))

  const applied = (id: string): Observable<unknown> =>
    serves(id).pipe(repeatAfter(askAgainMs, scheduler), take(1), timeout({ first: maxApplyingMs, scheduler, with: () => of(null) }))

  /** Emits when these learners could serve. A group that waits for its keys has little log, and answers no read. */
  const allApplied = (ids: ReadonlyArray<string>): Observable<unknown> =>
    ids.length === 0 || server.store().historyId === null ? of(null) : forkJoin(ids.map(applied))

  const changeMembers: Moving['changeMembers'] = ({ add, promote, remove }, heirs, changed$) => {
    if (add.length > 0) return raft.changeMembership({ add: add.map((id) => ({ ...memberOf(id), learner: true })) }).progress$
    // A leader that removes itself cannot answer its last writes. So it hands over first, if it can.
    const handOvers = remove.includes(raft.id) ? heirs.map(handOver) : []
    // The replica that leaves can serve. If the leader dies, its successor may have to.
    const ready$ = allApplied(promote).pipe(takeUntil(changed$.pipe(auditTime(answerMs, scheduler))))
    // The map decides who is a member, so the log need not remember who has left.
    const change$ = defer(() => raft.changeMembership({ promote, remove, mayReturn: true }).progress$)
    return ready$.pipe(mergeMap(() => concat(...handOvers, change$)))
  }

  return { handOver, changeMembers }
}
