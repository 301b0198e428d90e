import { warn } from '../../base/warn.js'
import type { Warn } from './warnings.js'

/** What a `scanMachine` or `openRaft` adds to the options of its server. */
export interface ServerHooks {
  /** The longest time that a proposal waits while no leader is known. Default 0. */
  readonly leaderWaitMs?: number
  /** The state machine gets no more commands in a turn that has taken this long. Default: no limit. */
  readonly maxApplyMsPerTurn?: number
  /** Default: the console. */
  readonly logWarning?: Warn
}

/** The log of a server. */
export const warnOf = ({ id, logWarning }: ServerHooks & { readonly id: string }): Warn =>
  logWarning ?? ((message) => warn(`${id}: ${message}`))
