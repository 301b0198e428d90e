import type { Transition } from '../../transition.js'
import type { Address } from '../state/address.js'
import type { ClusterRecord } from './clusterRecord.js'
import type { Remedy, Repair } from './healing.js'
import type { AutopilotState } from './state.js'
import type { Status } from './status.js'

export type AutopilotEvent =
  | { readonly _tag: 'TimerFired' }
  /** The server has started, or has another leader or another configuration. */
  | { readonly _tag: 'ServerChanged' }
  /** Another replica has asked for the status of this one, and stated its own. */
  | { readonly _tag: 'Probed'; readonly status: Status }
  | { readonly _tag: 'ProbeAnswered'; readonly address: Address; readonly status: Status }
  | { readonly _tag: 'ProbeFailed'; readonly address: Address; readonly why: string }
  /** An operator has run `rxraft found`, which permits this founding. */
  | { readonly _tag: 'Permitted'; readonly clusterId: string }
  | { readonly _tag: 'Persisted'; readonly record: ClusterRecord }
  | { readonly _tag: 'ReadEnded'; readonly isServed: boolean }
  | { readonly _tag: 'RepairEnded'; readonly repair: Repair; readonly isCommitted: boolean }

export type AutopilotEffect =
  /** It replaces the timer before it. Answered by `TimerFired`. */
  | { readonly _tag: 'ArmTimer'; readonly afterMs: number }
  /** Answered by `ProbeAnswered` or `ProbeFailed`. */
  | { readonly _tag: 'Probe'; readonly address: Address }
  /** One after another. Answered by `Persisted`. */
  | { readonly _tag: 'Persist'; readonly record: ClusterRecord }
  /** A linearizable read of nothing. Answered by `ReadEnded`. */
  | { readonly _tag: 'Read' }
  /** A change of the members. Answered by `RepairEnded`. */
  | { readonly _tag: 'Repair'; readonly repair: Repair }
  | { readonly _tag: 'Report'; readonly event: ReplicaEvent }
  /** It is repeated while a condition holds, and reported once that has lasted for `afterMs`. */
  | { readonly _tag: 'Warn'; readonly event: ReplicaEvent; readonly afterMs: number }
  /** It stops the server. */
  | { readonly _tag: 'Stop'; readonly message: string }

export type Decision = Transition<AutopilotState, AutopilotEffect>
export type Rule = (state: AutopilotState) => Decision

/** Each rule gets the state that the one before it has made. */
export const inOrder = (state: AutopilotState, ...rules: ReadonlyArray<Rule>): Decision =>
  rules.reduce<Decision>(
    ([before, earlier], rule) => {
      const [after, effects] = rule(before)
      return [after, [...earlier, ...effects]]
    },
    [state, []],
  )

/** A thing that a replica did or noticed by itself. `message` says what and why, for people. */
export interface ReplicaEvent {
  /**
   * The kind of the event:
   *
   *  - `Founding`, `Joining`: its empty data directory takes part in a new cluster, or in one that has data.
   *  - `Readmitted`, `Added`, `Promoted`, `Demoted`, `Removed`, `Moved`: as the leader, it has changed the members.
   *  - `Waiting`: something is missing, and the message names it.
   *  - `Leader`: it knows another leader.
   *  - `Rejected`, `Notice`: it has refused another process, or its disk or a removal needs attention.
   *  - `Stopped`: it has stopped by itself.
   */
  readonly _tag: 'Founding' | 'Joining' | Remedy['_tag'] | 'Leader' | 'Rejected' | 'Notice' | 'Stopped'
  readonly level: 'info' | 'warn' | 'error'
  readonly message: string
}

export const report = (_tag: ReplicaEvent['_tag'], level: ReplicaEvent['level'], message: string): AutopilotEffect => ({
  _tag: 'Report',
  event: { _tag, level, message },
})

export const warn = (_tag: 'Waiting' | 'Rejected' | 'Notice', message: string, afterMs: number): AutopilotEffect => ({
  _tag: 'Warn',
  event: { _tag, level: 'warn', message },
  afterMs,
})
