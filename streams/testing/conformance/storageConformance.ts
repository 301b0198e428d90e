import { flag, fn, optional, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import {
  type DamageTrial,
  doesNotSurvivePowerLoss,
  type FailureTrial,
  findsDamage,
  type PowerTrial,
  stopsAfterFailure,
  survivesPowerLoss,
} from './storageFaults.js'
import { secondWriters } from './secondWriters.js'
import { everyStorage, incarnations } from './storageTests.js'
import { type StorageTrial, StorageUse } from './storageTrial.js'
import { inTime, type TestIt, timeoutFor } from './testIt.js'

type Made<Trial> = () => Trial | Promise<Trial>

/**
 * What a storage promises, and how a test gets one. The suite proves each promise. If one is left out or false, the
 * suite proves the contrary where it can.
 *
 * @example
 * const memory: StorageConformance = {
 *   make: () => ({ storage: memoryStorage(['n1', 'n2', 'n3']) }),
 *   hasIncarnation: false,
 *   survivesPowerLoss: false,
 *   failing: () => ({ storage: memoryStorage(['n1'], { failAtWrite: 2 }), failNextWrite: () => undefined }),
 *   limitMs: 1_000,
 * }
 */
export interface StorageConformance {
  /** Makes a new storage for each test. */
  readonly make: Made<StorageTrial>
  /** It has a name as data directories have, and reports its runs. */
  readonly hasIncarnation: boolean
  /** An acknowledged write survives a power loss. False: it survives only the end of the server. */
  readonly survivesPowerLoss: boolean
  /**
   * Makes a storage whose power can fail. Needed for `survivesPowerLoss`; without it, the contrary is not proved. Only
   * this test finds a commit that is not synced.
   */
  readonly losingPower?: Made<PowerTrial>
  /**
   * Makes a storage whose second write can fail. Then nothing more is written. Left out: its writes never fail. Let the
   * commit itself fail, as with a deferred trigger, because only that finds a commit that is not awaited.
   */
  readonly failing?: Made<FailureTrial>
  /** Makes a storage whose data can be damaged, which opening must find. Left out: it has no checksums. */
  readonly damaged?: Made<DamageTrial>
  /**
   * A test that takes longer fails. The longest log of the suite has 2,200 entries, and a server's log can have far
   * more. Default 4,000.
   */
  readonly limitMs?: number
}

const checks = {
  make: fn,
  hasIncarnation: flag,
  survivesPowerLoss: flag,
  losingPower: optional(fn),
  failing: optional(fn),
  damaged: optional(fn),
  limitMs: whole(),
}

/**
 * Tests a storage of yours against the contract of `Storage`, with the `it` of your test framework. It takes seconds.
 * Throws `InvalidOption`.
 *
 * @example
 * import { it } from 'node:test'
 *
 * const make = () => ({ storage: memoryStorage(['n1', 'n2', 'n3']) })
 * storageConformance(it, { make, hasIncarnation: false, survivesPowerLoss: false })
 */
export const storageConformance = (it: TestIt, options: StorageConformance): void => {
  const resolved = checked(options, { limitMs: 4_000 }, checks)
  const { make, hasIncarnation, survivesPowerLoss: survives, losingPower, failing, damaged, limitMs } = resolved
  if (survives && losingPower === undefined) throw new InvalidOption('losingPower', 'is needed to prove survivesPowerLoss')

  const test = <Trial extends StorageTrial>(sentence: string, made: Made<Trial>, run: (use: StorageUse<Trial>) => Promise<void>): unknown =>
    it(
      sentence,
      async () => {
        const use = new StorageUse(await made())
        try {
          await inTime(() => run(use), limitMs, use.trial.scheduler)
        } finally {
          await use.end()
        }
      },
      timeoutFor(limitMs),
    )

  for (const [sentence, run] of Object.entries({ ...everyStorage, ...secondWriters, ...incarnations(hasIncarnation) }))
    test(sentence, make, run)
  if (losingPower !== undefined) {
    if (survives) test('an acknowledged write survives a power loss', losingPower, survivesPowerLoss)
    else test('a power loss removes acknowledged writes, as declared', losingPower, doesNotSurvivePowerLoss)
  }
  if (failing !== undefined) test('after a write that failed, nothing more is written', failing, stopsAfterFailure)
  if (damaged !== undefined) test('damage is found when it is opened', damaged, findsDamage)
}
