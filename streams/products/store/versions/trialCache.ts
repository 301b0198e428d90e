import { shared, type TimeSliced } from '../../../../src/timeSlices.js'
import type { VersionSpec } from '../../../../src/products/store/format/versioned.js'
import { type AppCode, buildOwnIndexes, migrateState } from '../../../../src/products/store/versions/migration.js'
import { runTrial, type Trial, type TrialResult } from '../../../../src/products/store/versions/trial.js'
import type { State } from '../../../../src/values/state.js'
import { stateToJson } from '../../../../src/values/json.js'

/** The last trial of a migration runs on the very state that `Raise` will find. So `Raise` reuses its result. */
export interface TrialCache {
  /** A run of the trial, which also builds the indexes. */
  readonly begin: (code: AppCode, trial: Trial) => TimeSliced<TrialResult>
  /** The same result as `migrateState`. */
  readonly finish: typeof migrateState
  readonly forget: () => void
}

export const createTrialCache = (): TrialCache => {
  let begun: { readonly state: State; readonly target: string; readonly rest: () => TimeSliced<TrialResult> } | null = null
  return {
    begin: (code, trial) => {
      begun = { state: trial.before.state, target: keyOf(trial.target), rest: shared(indexedRun(code, trial)) }
      return begun.rest()
    },
    *finish(code, before, target) {
      const tried = begun?.state === before.state && begun.target === keyOf(target) ? yield* begun.rest() : null
      // With another hash, `migrateState` says what this server needs.
      return tried !== null && tried.hash === (target.hash ?? tried.hash) ? tried.state : yield* migrateState(code, before, target)
    },
    forget: () => (begun = null),
  }
}

function* indexedRun({ rootReducer }: AppCode, trial: Trial): TimeSliced<TrialResult> {
  const { state, hash } = yield* runTrial(trial)
  return { state: yield* buildOwnIndexes(rootReducer, state, trial.before.state), hash }
}

const keyOf = ({ version, initial, tables = [], indexes = [] }: VersionSpec): string => stateToJson([version, initial, tables, indexes])
