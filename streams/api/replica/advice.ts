import type { Rejected } from '../../raft/network/network.js'

/*
 * The network words its rejections for the operator of `rxraft serve`, who repairs by commands. A replica with an
 * autopilot needs none of these.
 */

/** The autopilot reports other clusters itself, and knows that an empty replica is none. */
const isOfFounding = /belongs to (another )?cluster/
const ofCopy = /If that is lost, give \S+ an empty one .*$/
const ofLostDisk = /Start \S+ with its former data directory\. If that is lost, admit .*$/

/** The rejection as it is true for a replica; null if it is no news. */
export const forReplica = (rejected: Rejected, heals: boolean): Rejected | null => {
  if (isOfFounding.test(rejected.reason) || (heals && ofLostDisk.test(rejected.reason))) return null
  const reason = rejected.reason
    .replace(ofCopy, 'If that is lost, start it with an empty directory.')
    .replace(ofLostDisk, 'If its former directory is lost, set the option `heal`, or remove and add it with `changeMembership`.')
  return { ...rejected, reason }
}
