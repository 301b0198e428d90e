import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Observable } from 'rxjs'
import type { HttpAnswer } from '../../../base/http/answer.js'
import { reply } from '../../../base/http/send.js'
import type { Right } from '../auth/access.js'
import type { HttpContext } from './httpContext.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/** A request, for the route that answers it. */
export interface Asked {
  readonly context: HttpContext
  /** Sends the changes of the cluster to a page. Null: this server has no dashboard. */
  readonly dashboard: { readonly follow: (asked: Asked) => void } | null
  readonly req: IncomingMessage
  readonly res: ServerResponse
  readonly route: Route
  /** What stands for the `*` of the path: a key, or the id of a lease, still percent-encoded. */
  readonly name: string
  readonly query: string
}

/** What a client may ask: one row of the table in `routes.ts`. */
export interface Route {
  /** `GET` answers `HEAD` too, without the body. */
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE'
  readonly path: string
  /** The right that it needs. `Identity`: any user may, at first. Null: everyone may, without a token too. */
  readonly right: Right | 'Identity' | null
  /**
   * True if no store looks at the user again after a leader was asked. Then this server must know first whether users
   * are enabled. `stale`: true for a request that names its consistency.
   */
  readonly isLastCheck?: true | 'stale'
  /** True if this server answers from what it knows, also while it has no leader and cannot check a token. */
  readonly isLocal?: true
  /** True for an answer that goes on while its client listens. It has no duration. */
  readonly isStream?: true
  readonly answer: (asked: Asked) => void
}

/** Sends the answer that a route finds later, unless the client has left by then. */
export const answerWith =
  (answerOf: (asked: Asked) => Observable<HttpAnswer>): Route['answer'] =>
  (asked) => {
    const { context, res } = asked
    subscribeFor(res, answerOf(asked), (answer) => reply(context, res, answer))
  }
