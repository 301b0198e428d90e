import type { PendingCommand } from './outbox.js'
import { newestRules, type RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import { clonePlain } from '../../../../src/values/json.js'

/** The committed state, and the context in which commands are reduced on it. */
interface Base {
  readonly state: State
  /** The part of the state that a server has sent. */
  readonly received?: State
  readonly version: number
  readonly user: string | null
  /** A page does not know it, and takes the newest. */
  readonly logFormat?: number | undefined
}

/**
 * Makes the function that reduces the pending commands on a committed state. While that state stays and commands are
 * only added, it reduces each command once. `pending` lists the commands without the first `skipped`.
 */
export const createPredictor = (
  rootReducer: RootReducer,
  wallNow: () => number,
): ((base: Base, pending: (skipped: number) => ReadonlyArray<PendingCommand>) => State) => {
  let cache: { readonly base: Base; readonly state: State; readonly count: number; readonly last: PendingCommand | undefined } | undefined
  return (base, pending) => {
    const { version, user, received, logFormat = newestRules.logFormat } = base
    const rules = { ...newestRules, logFormat, received }
    const isSameBase = cache?.base.state === base.state && cache.base.version === version && cache.base.user === user
    // Commands keep their order. So if the last one is where it was, none before it has gone.
    const isValid = isSameBase && (cache!.count === 0 || pending(cache!.count - 1)[0] === cache!.last)
    const from = isValid ? cache! : { state: base.state, count: 0, last: undefined }
    const added = pending(from.count)
    let { state } = from
    for (const { command, version: madeFor = version } of added) {
      if (command === null || madeFor !== version) continue
      // Under a former format, a reducer gets the payload itself, and may change it.
      const copy = clonePlain(user === null ? command : { ...command, user })
      state = rootReducer.reduce(state, copy, Math.max(1, version), rules, wallNow()).state
    }
    cache = { base, state, count: from.count + added.length, last: added.at(-1) ?? from.last }
    return state
  }
}
