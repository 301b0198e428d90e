import type { Autopilot } from './autopilot/autopilot.js'
import type { Rejected } from '../network/network.js'

/*
 * The network words its rejections for the operator of `rxraft serve`, who repairs by commands. A replica with an
 * autopilot needs none of these.
 */

/** The autopilot reports other clusters itself, and knows that an empty replica is none. */
const isOfFounding = /belongs to (another )?cluster/
const ofCopy = /If that is lost, give \S+ an empty one .*$/
const ofLostDisk = /Start \S+ with its former data directory\. If that is lost, admit .*$/

const inCode = 'set the option `heal`, or remove and add it with `changeMembership`'

/**
 * The rejection as it is true for a replica; null if the autopilot deals with it. `readmit` is the advice if it does
 * not heal.
 */
export const forReplica = (rejected: Rejected, heals: boolean, readmit = inCode): Rejected | null => {
  if (isOfFounding.test(rejected.reason) || (heals && ofLostDisk.test(rejected.reason))) return null
  const reason = rejected.reason
    .replace(
      ofCopy,
      'If that is lost, start it with an empty directory. But if it serves, it may have new writes: see docs/repairs.md#two-histories.',
    )
    .replace(ofLostDisk, `If its former directory is lost, ${readmit}.`)
  return { ...rejected, reason }
}

/** The same for a replica with a user's own storage. */
export const forDatabase = (rejected: Rejected | null): Rejected | null =>
  rejected && { ...rejected, reason: rejected.reason.replaceAll(/(data )?directory/g, 'database') }

/** A rejection as a line of the log. It leaves out the caller's port, so that repeated calls are one condition. */
export const rejectionText = ({ from, kind, reason }: Rejected): string =>
  from === null || kind === 'removed' ? reason : `Refused ${from.replace(/^::ffff:(?=\d+\.)|:\d+$/g, '')}: ${reason}`

/** Rewords the rejections of a server that has this autopilot. */
export const rewording =
  (autopilot: Pick<Autopilot, 'heals'>, readmit = inCode) =>
  (rejected: Rejected): Rejected | null =>
    forReplica(rejected, autopilot.heals, readmit)
