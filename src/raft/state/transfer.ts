import type { RequestId } from '../event.js'
import type { NodeId } from '../ids.js'

/** A transfer of leadership (thesis §3.10). Meanwhile the leader takes neither proposals nor changes of the members. */
export interface Transfer {
  /** The next leader. */
  readonly to: NodeId
  /** The caller's number for it. */
  readonly request: RequestId
  /** When it began, in milliseconds of the leader's clock. */
  readonly since: number
  /** True if the next leader was asked to stand. */
  readonly told: boolean
}
