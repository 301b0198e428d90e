import { deepStrictEqual } from 'node:assert'
import type { StateOf } from '../../../store/define/slice.js'
import { hashCheckMs, sessionTtls } from '../../service/tuning.js'
import { oneOf, whole } from '../../simulate/random.js'
import type { SimulatedApp, SimulatedUser } from '../application.js'
import { randomFor } from '../runtime/process.js'
import { wrongSearchIn } from './cards.js'
import { drawCommand, migrations, slices } from './slice.js'

type State = StateOf<typeof slices>

const checkIndexes = ({ journal }: State): void => deepStrictEqual(wrongSearchIn(journal.cards), null)

/**
 * The application of `rxraft sim --workload store`. Its clients do not wait for the end of a command before the next
 * one. Some commands are aborted, and some are followed by a read. With `isUpgraded`, version 1 runs first.
 */
export const journalOf = (seed: number, clients: number, isUpgraded: boolean) => (): SimulatedApp<typeof slices> => {
  /** The number of each reduced command, by its token. Its reducer answers with that. */
  const numbers = new Map<string, number>()
  let tokens = 0
  const client = ({ dispatch, read, random }: SimulatedUser<State>): unknown => {
    const token = `t${++tokens}`
    const signal = random() < 0.2 ? AbortSignal.timeout(whole(random, { min: 0, max: 200 })) : undefined
    dispatch(drawCommand(random, token), { signal }).progress$.subscribe((end) => {
      if (end._tag === 'Reduced') deepStrictEqual(typeof end.answer, 'number')
      if (end._tag === 'Reduced' && numbers.has(token)) deepStrictEqual(end.answer, numbers.get(token))
      if (end._tag === 'Threw') deepStrictEqual(end.message, 'a reducer that fails')
      if (end._tag === 'Declined') deepStrictEqual(end.reason, token)
    })
    return random() < 0.3 && read(checkIndexes)
  }
  const common = { slices, hashCheckMs, sessionTtlMs: oneOf(randomFor(seed, 'journal'), sessionTtls) }
  return {
    ...common,
    version: 2,
    migrations,
    ...(isUpgraded && { previous: common }),
    users: Object.fromEntries(Array.from({ length: clients }, (_, i) => [`client${i + 1}`, client])),
    always: (state) => {
      numbers.set(state.journal.last.at(-1) ?? '', state.journal.count)
      checkIndexes(state)
    },
  }
}
