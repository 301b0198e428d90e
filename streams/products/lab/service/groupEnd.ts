import type * as t from 'io-ts'
import {
  catchError,
  concat,
  defaultIfEmpty,
  defer,
  EMPTY,
  filter,
  first,
  from,
  map,
  type Observable,
  type SchedulerLike,
  take,
  tap,
  timeout,
} from 'rxjs'
import { repeatAfter } from '../../../base/rx/repeating.js'
import { utf8 } from '../../../wire/codec.js'
import type { PeerEnd } from '../requestResponse.js'
import { encodeCommand, type Reply, replyOf } from './messages.js'

/** How long one server may take. A cut-off one does not answer for seconds. */
const maxAnswerMs = 500
/** The pause after all servers have refused: they are electing. */
export const pauseMs = 50

/** The way to the servers of one Raft. It remembers which of them leads. */
export class GroupEnd<Value> {
  private leader = 0
  private readonly read: (text: string) => Reply<Value> | null

  constructor(
    private readonly servers: ReadonlyArray<PeerEnd>,
    value: t.Type<Value, unknown>,
    private readonly scheduler: SchedulerLike,
  ) {
    this.read = replyOf(value)
  }

  /** Asks each server at most once, the last leader first. Emits null if none of them leads. */
  askOnce(command: object): Observable<Reply<Value> | null> {
    const request = encodeCommand(command)
    return defer(() => {
      const { servers, leader } = this
      const inTurn = servers.map((_, n) => (leader + n) % servers.length)
      return concat(...inTurn.map((server) => this.call(server, request)))
    }).pipe(take(1), defaultIfEmpty(null))
  }

  /** Asks until a leader answers. */
  ask(command: object): Observable<Reply<Value>> {
    return this.askOnce(command).pipe(
      repeatAfter(pauseMs, this.scheduler),
      first((reply): reply is Reply<Value> => reply !== null),
    )
  }

  /** Empty unless the server leads. */
  private call(server: number, request: Uint8Array): Observable<Reply<Value>> {
    return defer(() => from(this.servers[server]!.call(request))).pipe(
      timeout({ first: maxAnswerMs, scheduler: this.scheduler, with: () => EMPTY }),
      catchError(() => EMPTY),
      map((bytes) => this.read(utf8.decode(bytes))),
      filter((reply): reply is Reply<Value> => reply !== null && reply.err !== 'ErrWrongLeader'),
      tap(() => (this.leader = server)),
    )
  }
}
