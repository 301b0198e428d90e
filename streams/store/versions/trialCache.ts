import type { TimeSliced } from '../../../src/service/timeSlices.js'
import type { Versioned } from '../../../src/store/format/versioned.js'
import { type Code, migrating, withOwnIndexes } from '../../../src/store/versions/migration.js'
import { type Trial, trialRun, type Tried } from '../../../src/store/versions/trial.js'
import type { State } from '../../../src/store/values/state.js'
import { stateTextOf } from '../../../src/store/values/json.js'

/** The last trial of a migration has the very state that `Raise` will find. So `Raise` takes its work over. */
export interface HeadStart {
  /** A run of the trial, which also builds the indexes. */
  readonly begin: (code: Code, trial: Trial) => TimeSliced<Tried>
  /** The same result as `migrating`. */
  readonly finish: typeof migrating
  readonly forget: () => void
}

export const newHeadStart = (): HeadStart => {
  let begun: { readonly state: State; readonly target: string; readonly rest: () => TimeSliced<Tried> } | null = null
  return {
    begin: (code, trial) => {
      begun = { state: trial.before.state, target: targetOf(trial.raised), rest: shared(indexedRun(code, trial)) }
      return begun.rest()
    },
    *finish(code, before, raised) {
      const tried = begun?.state === before.state && begun.target === targetOf(raised) ? yield* begun.rest() : null
      // With another hash, `migrating` says what this server needs.
      return tried !== null && tried.hash === (raised.hash ?? tried.hash) ? tried.state : yield* migrating(code, before, raised)
    },
    forget: () => (begun = null),
  }
}

function* indexedRun({ reducing }: Code, trial: Trial): TimeSliced<Tried> {
  const { state, hash } = yield* trialRun(trial)
  return { state: yield* withOwnIndexes(reducing, state, trial.before.state), hash }
}

const targetOf = ({ version, initial, tables = [], indexes = [] }: Versioned): string => stateTextOf([version, initial, tables, indexes])

/** Work that several may drive. Each gets its result, or its error. */
const shared = <T>(work: TimeSliced<T>): (() => TimeSliced<T>) => {
  let end: { readonly value: T } | { readonly error: unknown } | null = null
  return function* () {
    while (end === null) {
      try {
        const step = work.next()
        if (step.done === true) end = step
      } catch (error) {
        end = { error }
      }
      yield
    }
    if ('error' in end) throw end.error
    return end.value
  }
}
