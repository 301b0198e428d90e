import type { TimeSliced } from '../../../src/service/timeSlices.js'
import type { Versioned } from '../../../src/store/log/entry.js'
import { migrating } from '../../../src/store/log/migration.js'
import type { State } from '../../../src/store/reduce/reducing.js'
import { stateTextOf } from '../../../src/store/values/text.js'

/** The last trial of a migration has the very state that `Raise` will find. So `Raise` takes its work over. */
export interface HeadStart {
  readonly begin: typeof migrating
  /** The same result as `migrating`. */
  readonly finish: typeof migrating
  readonly forget: () => void
}

export const newHeadStart = (): HeadStart => {
  let begun: { readonly state: State; readonly target: string; readonly rest: () => TimeSliced<State> } | null = null
  return {
    begin: (code, before, raised, maxBytes) => {
      begun = { state: before.state, target: targetOf(raised), rest: shared(migrating(code, before, raised, maxBytes)) }
      return begun.rest()
    },
    finish: (code, before, raised) =>
      begun?.state === before.state && begun.target === targetOf(raised) ? begun.rest() : migrating(code, before, raised),
    forget: () => (begun = null),
  }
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
