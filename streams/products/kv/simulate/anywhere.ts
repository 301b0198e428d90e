import { catchError, defer, filter, map, type Observable, of, take, timeout, type SchedulerLike } from 'rxjs'
import type { KvRequest } from '../../../../src/products/kv/command.js'
import { isAnswer, refusalMessage } from '../../../../src/products/kv/result.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import type { ReadOptions } from '../../../sinks/reads.js'
import { indeterminate, type Outcome } from '../client/outcome.js'
import type { GatewayOutcome } from '../gateway/outcome.js'
import { type NumberRange, whole } from '../../../testing/simulate/random.js'
import type { ServiceNetwork } from './network.js'
import { waits } from './transport.js'

export interface AnywhereOptions {
  readonly network: ServiceNetwork
  readonly scheduler: SchedulerLike
  readonly random: () => number
  /** Draws a server to ask. */
  readonly server: () => string
  readonly consistency: Required<ReadOptions>['consistency']
  readonly timeoutMs: number
}

/** How long the client waits for one server. */
const attemptMs = 1_500
const pauseMs: NumberRange = { min: 5, max: 100 }

/**
 * Asks any server, as a program without our client does: one request a connection, and again elsewhere until there is
 * an answer. The server answers a read itself, and brings a write to the leader. A write needs an idempotency key.
 */
export const askAnywhere = (request: KvRequest, options: AnywhereOptions): Observable<Outcome> => {
  const { network, scheduler, random, server, consistency, timeoutMs } = options
  const asked = { request, consistency, timeoutMs: waits.answerTimeoutMs }
  return defer(() => network.connect(server(), ({ gateway }) => gateway.execute(asked))).pipe(
    take(1),
    timeout({ first: attemptMs, scheduler }),
    map(outcomeOf),
    catchError(() => of(null)),
    repeatAfter(() => whole(random, pauseMs), scheduler),
    filter((outcome) => outcome !== null),
    take(1),
    timeout({ first: timeoutMs, scheduler, with: () => of(indeterminate(`no answer came within ${timeoutMs} ms`)) }),
  )
}

/** Null if there is no answer, and the client asks again. */
const outcomeOf = (outcome: GatewayOutcome): Outcome | null => {
  if (outcome._tag !== 'Replied') return null
  const { result } = outcome
  return isAnswer(result) ? { _tag: 'Done', answer: result } : { _tag: 'Refused', refusal: result, message: refusalMessage(result) }
}
