import { deepStrictEqual } from 'node:assert'
import type { Store } from '../../createStore.js'
import type { StateOf } from '../../define/slice.js'
import { DispatchError } from '../../dispatch/dispatch.js'
import { hashCheckMs, sessionTtls } from '../../../service/simulated.js'
import { oneOf, whole } from '../../../../testing/simulate/random.js'
import type { SimulatedApp, SimulatedUser } from '../application.js'
import { randomFor } from '../../../../testing/runtime/process.js'
import { wrongSearchIn } from './cards.js'
import { drawCommand, migrations, slices } from './slice.js'

type State = StateOf<typeof slices>

const checkIndexes = ({ journal }: State): void => deepStrictEqual(wrongSearchIn(journal.cards), null)

/** With the second, keys expire. With the third, the table fills. */
const keyLimits = [{}, { keepMs: 4_000 }, { keepMs: 4_000, maxBytes: 1_000 }]

/** Sends a new command or one of its last ten, to one or two replicas at once. */
const repeater = (): ((user: SimulatedUser<State>) => void) => {
  const commands: Array<ReturnType<typeof drawCommand>> = []
  return ({ name, request, random, pick }) => {
    if (commands.length === 0 || random() < 0.5) commands.push(drawCommand(random, `k${commands.length}`))
    const command = pick(commands.slice(-10))!
    const send = (store: Store<State>): unknown => store.dispatch(command, { user: name, idempotencyKey: command.payload }).outcome()
    for (let calls = whole(random, { min: 1, max: 2 }); calls > 0; calls--) request(send).catch(unlessOfDispatch)
  }
}

const unlessOfDispatch = (error: unknown): void => {
  if (!(error instanceof DispatchError)) throw error
}

/**
 * The application of `rxraft sim --workload store`. Its clients do not wait for the end of a command before the next
 * one. Some commands are aborted, and some are followed by a read. A further client repeats commands with
 * idempotency keys. With `isUpgraded`, version 1 runs first.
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
  const drawn = randomFor(seed, 'journal')
  const common = { slices, hashCheckMs, sessionTtlMs: oneOf(drawn, sessionTtls), idempotencyKeys: oneOf(drawn, keyLimits) }
  return {
    ...common,
    version: 2,
    migrations,
    ...(isUpgraded && { previous: common }),
    users: { ...Object.fromEntries(Array.from({ length: clients }, (_, i) => [`client${i + 1}`, client])), repeater: repeater() },
    always: (state) => {
      numbers.set(state.journal.last.at(-1) ?? '', state.journal.count)
      checkIndexes(state)
    },
  }
}
