import type { SchedulerLike } from 'rxjs'
import { defaultMaxUnanswered } from '../../../../src/products/service/limits.js'
import { flag, fn, having, list, scheduler, span, text, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { defaultClock, withClock } from '../../../base/time/defaultClock.js'
import type { Transport } from '../transport.js'

/**
 * The options of `createClient`.
 *
 * @example
 * import { httpTransport } from 'rxraft/node'
 *
 * createClient({ transport: httpTransport(), endpoints: ['http://127.0.0.1:7401'], timeoutMs: 5_000 })
 */
export interface ClientOptions extends Partial<ClientTuning> {
  /** Carries the requests to the servers: `httpTransport()` in Node, or `memoryTransport(servers)` in a test. */
  readonly transport: Transport
  /** The addresses of servers, in the form that the transport expects. At least one. */
  readonly endpoints: ReadonlyArray<string>
}

/**
 * The bounds and waits of a client, each with its default.
 *
 * @example
 * createClient({
 *   transport: memoryTransport([kvServer]), endpoints: ['n1'], scheduler, random,
 *   timeoutMs: 5_000, attemptTimeoutMs: 1_000, backoffMs: { min: 10, max: 500 },
 *   maxInFlight: 64, maxQueued: 1_000, maxBatch: 32, maxBatchBytes: 1 << 18, maxBatchesInFlight: 2,
 *   session: true, watchIdleMs: 60_000,
 * })
 */
export interface ClientTuning {
  /** The time limit for an operation. Default 10,000. */
  readonly timeoutMs: number
  /**
   * The time after which a server without an answer is given up, and another one asked. It is given up sooner if
   * another server names a new leader. Default 2,000.
   */
  readonly attemptTimeoutMs: number
  /**
   * The wait before another try, drawn between half and all of a bound. The bound grows from `min` to `max`: by a
   * quarter when no server leads, and to its double when one is busy. Default 20 to 1,000.
   */
  readonly backoffMs: { readonly min: number; readonly max: number }
  /** The most operations in flight; others wait. Default 1,024, which is also the most that a session allows. */
  readonly maxInFlight: number
  /** The most operations that wait; the next one is `Overloaded`. Default 65,536. */
  readonly maxQueued: number
  /** The most operations in a batch. Default 256. */
  readonly maxBatch: number
  /** The most bytes of commands in a batch; a larger command goes alone. Default 1 MiB. */
  readonly maxBatchBytes: number
  /** The most batches in flight. Default 4. */
  readonly maxBatchesInFlight: number
  /**
   * Open a session, in which a retried write is applied once. Default true. Without it, a write that may have arrived
   * is `Indeterminate`.
   */
  readonly session: boolean
  /**
   * The time without a message after which a watch goes on at another server. It must be longer than a server's
   * heartbeat. Default 30,000.
   */
  readonly watchIdleMs: number
  /** The clock for its timers. Default: real time, or the virtual time inside `TestScheduler.run`. */
  readonly scheduler: SchedulerLike
  /** Uniform in [0, 1). Default `Math.random`. */
  readonly random: () => number
}

const defaults: ClientTuning = {
  timeoutMs: 10_000,
  attemptTimeoutMs: 2_000,
  backoffMs: { min: 20, max: 1_000 },
  maxInFlight: defaultMaxUnanswered,
  maxQueued: 65_536,
  maxBatch: 256,
  maxBatchBytes: 1 << 20,
  maxBatchesInFlight: 4,
  session: true,
  watchIdleMs: 30_000,
  scheduler: defaultClock,
  random: Math.random,
}

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const resolvedClient = (options: ClientOptions): ClientOptions & ClientTuning => {
  const tuning = withClock(
    checked(options, defaults, {
      transport: having('send', 'watch'),
      endpoints: list(text),
      timeoutMs: whole(),
      attemptTimeoutMs: whole(),
      backoffMs: span(),
      maxInFlight: whole(),
      maxQueued: whole(),
      maxBatch: whole(),
      maxBatchBytes: whole(),
      maxBatchesInFlight: whole(),
      session: flag,
      watchIdleMs: whole(),
      scheduler,
      random: fn,
    }),
  )
  if (tuning.endpoints.length === 0) throw new InvalidOption('endpoints', 'name at least one server')
  return tuning
}
