import { flag, fn, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { delivery, everyNetwork, incarnations, once, order, senders, unreachable } from './networkTests.js'
import { type NetworkTrial, NetworkUse } from './networkTrial.js'
import { inTime, type TestIt, timeoutFor } from './testIt.js'

/**
 * What a network promises, and how a test gets one. The suite proves each promise. A network may deliver better than it
 * promises, but the last three flags must say exactly what it does.
 *
 * @example
 * const careless: NetworkConformance = {
 *   make: () => memoryNetwork({ loss: 0.1, duplication: 0.1, reordering: 0.1 }),
 *   keepsOrder: false, deliversAll: false, deliversOnce: false,
 *   tellsUnreachable: true, tellsIncarnations: true, provesSenders: false, limitMs: 2_000,
 * }
 */
export interface NetworkConformance {
  /** Makes a new network for each test. */
  readonly make: () => NetworkTrial | Promise<NetworkTrial>
  /** The messages from one server to another arrive in the order of sending. */
  readonly keepsOrder: boolean
  /** Between two connected servers no message is lost. */
  readonly deliversAll: boolean
  /** No message arrives twice. */
  readonly deliversOnce: boolean
  /** It emits `Unreachable` if a message probably did not arrive. */
  readonly tellsUnreachable: boolean
  /** A received message has the `incarnation` and the `run` of its sender. Storages with incarnations need them. */
  readonly tellsIncarnations: boolean
  /** No server can send in the name of another one. */
  readonly provesSenders: boolean
  /** A test that takes longer fails. Default 4,000. */
  readonly limitMs?: number
}

const checks = {
  make: fn,
  keepsOrder: flag,
  deliversAll: flag,
  deliversOnce: flag,
  tellsUnreachable: flag,
  tellsIncarnations: flag,
  provesSenders: flag,
  limitMs: whole(),
}

/**
 * Tests a network of yours against the contract of `Network`, with the `it` of your test framework. It takes seconds.
 * Throws `InvalidOption`.
 *
 * @example
 * import { it } from 'node:test'
 *
 * const reliable = { keepsOrder: true, deliversAll: true, deliversOnce: true }
 * const reports = { tellsUnreachable: true, tellsIncarnations: true, provesSenders: false }
 * networkConformance(it, { make: () => memoryNetwork(), ...reliable, ...reports })
 */
export const networkConformance = (it: TestIt, options: NetworkConformance): void => {
  const promises = checked(options, { limitMs: 4_000 }, checks)
  const { make, limitMs } = promises
  const tests = {
    ...everyNetwork,
    ...(promises.keepsOrder && order),
    ...(promises.deliversAll && delivery),
    ...(promises.deliversOnce && once),
    ...unreachable(promises.tellsUnreachable),
    ...incarnations(promises.tellsIncarnations),
    ...senders(promises.provesSenders),
  }
  for (const [sentence, run] of Object.entries(tests))
    it(
      sentence,
      async () => {
        const use = new NetworkUse(await make())
        try {
          await inTime(
            () => run(use),
            limitMs,
            use.trial.scheduler,
            () => use.awaited,
          )
        } finally {
          await use.end()
        }
      },
      timeoutFor(limitMs),
    )
}
