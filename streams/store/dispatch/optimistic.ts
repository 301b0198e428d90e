import type { Pending } from './outbox.js'
import { newestTerms, type Reducing } from '../../../src/store/reduce/rootReducer.js'
import type { State } from '../../../src/store/values/state.js'
import { clonePlain } from '../../../src/store/values/json.js'

/** The committed state, and the context in which commands are reduced on it. */
interface Base {
  readonly state: State
  readonly version: number
  readonly user: string | null
  /** A page does not know it, and takes the newest. */
  readonly logFormat?: number | undefined
}

/**
 * Makes the function that reduces the pending commands on a committed state. While that state stays and commands are
 * only added, it reduces each command once. `pending` lists the commands without the first `skipped`.
 */
export const optimisticOf = (
  reducing: Reducing,
  wallNow: () => number,
): ((base: Base, pending: (skipped: number) => ReadonlyArray<Pending>) => State) => {
  let known: { readonly base: Base; readonly state: State; readonly count: number; readonly last: Pending | undefined } | undefined
  return (base, pending) => {
    const { version, user, logFormat = newestTerms.logFormat } = base
    const terms = { ...newestTerms, logFormat }
    const isSameBase = known?.base.state === base.state && known.base.version === version && known.base.user === user
    // Commands keep their order. So if the last one is where it was, none before it has gone.
    const isValid = isSameBase && (known!.count === 0 || pending(known!.count - 1)[0] === known!.last)
    const from = isValid ? known! : { state: base.state, count: 0, last: undefined }
    const added = pending(from.count)
    let { state } = from
    for (const { command, version: madeFor = version } of added) {
      if (command === null || madeFor !== version) continue
      // A reducer may change its payload. That must reach neither the command that is sent, nor the next prediction.
      const copy = clonePlain(user === null ? command : { ...command, user })
      state = reducing.reduce(state, copy, Math.max(1, version), terms, wallNow()).state
    }
    known = { base, state, count: from.count + added.length, last: added.at(-1) ?? from.last }
    return state
  }
}
