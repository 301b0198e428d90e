import { perform } from './use.js'
import { partsOf } from './writeHistory.js'
import { writeHistoryOf } from './storageTests.js'
import { errorOf, isState, type StorageTrial, type StorageUse } from './storageTrial.js'
import { holds, same } from './testIt.js'

/* What a storage promises for a power loss, a write that fails, and damage. Each needs a way to cause it. */

/**
 * A storage whose power can fail.
 *
 * @example
 * // All that this storage has is in memory.
 * const trial = (): PowerTrial => {
 *   let memory = memoryStorage(['n1'])
 *   return { storage: { open: () => memory.open() }, losePower: () => { memory = memoryStorage(['n1']) } }
 * }
 */
export interface PowerTrial extends StorageTrial {
  /** Loses all that is not durable. The storage was abandoned before. */
  readonly losePower: () => void | Promise<void>
}

/** A storage whose writes can fail. */
export interface FailureTrial extends StorageTrial {
  /** Called once, after the first write. The second one must fail, at its last step, such as `COMMIT`. */
  readonly failNextWrite: () => void
}

/** A storage whose data can be damaged. */
export interface DamageTrial extends StorageTrial {
  /** Changes a bit of an acknowledged entry that is not the last one. The storage was closed before. */
  readonly damage: () => void | Promise<void>
}

/** Loses the power after each write. Reports after how many writes something was missing. */
const missingAfterPowerLoss = async (use: StorageUse<PowerTrial>): Promise<number> => {
  let missing = 0
  for (const { batch, after } of await writeHistoryOf(use)) {
    if (missing > 0) break
    await perform(await use.open(), batch)
    use.abandon()
    await use.trial.losePower()
    if (!isState((await use.open()).recovered, after)) missing++
    await use.close()
  }
  return missing
}

export const survivesPowerLoss = async (use: StorageUse<PowerTrial>): Promise<void> =>
  same(await missingAfterPowerLoss(use), 0, 'the number of acknowledged writes that a power loss removed')

export const doesNotSurvivePowerLoss = async (use: StorageUse<PowerTrial>): Promise<void> =>
  holds((await missingAfterPowerLoss(use)) > 0, 'every acknowledged write survived a power loss: declare `survivesPowerLoss`')

export const stopsAfterFailure = async (use: StorageUse<FailureTrial>): Promise<void> => {
  const [first, second, third] = await writeHistoryOf(use)
  const open = await use.open()
  await perform(open, first!.batch)
  use.trial.failNextWrite()
  const error = await errorOf(() => open.write(second!.batch))
  holds(
    error?._tag === 'StorageFailed' || error?._tag === 'StorageFull',
    `a failed write gave no StorageError, but ${JSON.stringify(error)}`,
  )
  holds((error?.message ?? '').length > 0, 'the error has no message that says what to do')
  same((await errorOf(() => open.write(third!.batch)))?._tag, error?._tag, 'the error of the next write, which must fail too,')
  use.abandon()
  const { recovered } = await use.open()
  holds(
    partsOf(first!.after, second!.batch).some((part) => isState(recovered, part)),
    'after a write that failed, a later one was written, or an earlier one is missing',
  )
}

export const findsDamage = async (use: StorageUse<DamageTrial>): Promise<void> => {
  const history = await writeHistoryOf(use)
  const open = await use.open()
  for (const { batch } of history.slice(0, 3)) await perform(open, batch)
  await use.close()
  await use.trial.damage()
  same((await use.refusal())?._tag, 'Corrupt', 'the error of opening a damaged storage')
}
