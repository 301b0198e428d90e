import { type Check, fn, list, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { everyStateMachine } from './stateMachineTests.js'
import type { StateMachineConformance } from './stateMachineTrial.js'
import { inTime, type TestIt, timeoutFor } from './testIt.js'
import { done } from './use.js'

/**
 * Tests a state machine that keeps its state on disk against the contract of `DurableStateMachine`, with the `it` of
 * your test framework. Throws `InvalidOption`.
 *
 * @example
 * import { it } from 'node:test'
 *
 * const testIt = (make: () => StateMachineTrial<string>): void =>
 *   stateMachineConformance(it, { make, commands: ['a', 'b', 'c'], look: '?' })
 */
export const stateMachineConformance = <C>(it: TestIt, options: StateMachineConformance<C>): void => {
  const resolved = checked(options, { limitMs: 10_000 }, { make: fn, commands: list(anything), look: anything, limitMs: whole() })
  for (const [sentence, run] of Object.entries(everyStateMachine)) {
    it(
      sentence,
      async () => {
        const trial = await resolved.make()
        try {
          await inTime(() => run({ ...resolved, ...trial }), resolved.limitMs, undefined)
        } finally {
          if (trial.end !== undefined) await done(trial.end())
        }
      },
      timeoutFor(resolved.limitMs),
    )
  }
}

const anything: Check = () => undefined
