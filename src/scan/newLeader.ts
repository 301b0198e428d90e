import type { CodecFit } from './codecFit.js'
import type { Replica } from './replica.js'

/**
 * A leader's finding about its own state. `Unfit`: its codec cannot read it or write it back. `UpkeepDue`: servers with
 * other code may show another state, until the leader appends its own. It tries that once.
 */
export type Finding = 'Unseen' | 'Unfit' | 'Fit' | 'UpkeepDue' | 'UpkeepTried'

export const nextFinding = (finding: Finding, { origin, fields }: Replica, fit: CodecFit, hasUpkeep: boolean): Finding => {
  if (fit._tag !== 'Fits') return 'Unfit'
  if (finding === 'UpkeepDue' || finding === 'UpkeepTried') return 'UpkeepTried'
  return hasUpkeep && (origin === 'Reducer' || fields.added.length > 0 || fit.hasDefaults === true) ? 'UpkeepDue' : 'Fit'
}
