import type { ConditionTag } from '../../src/raft/conditions.js'
import type { Status } from '../../streams/replica/admin/protocol.js'

/* One cause often gives several conditions. An operator reads from the top, so the causes must come first. */

/** A replica reports these conditions about others. */
const aboutOthers: ReadonlyArray<string> = ['NoCommits', 'FollowerStalled'] satisfies ReadonlyArray<ConditionTag>

/** These conditions usually follow from another one, at the same replica or elsewhere. */
const consequences = [...aboutOthers, ...(['Leaderless', 'Lagging', 'NoSuccessor'] satisfies ReadonlyArray<ConditionTag>)]

/** The tags of the conditions in which this replica itself is unwell, with the causes first. */
export const ownConditions = ({ conditions }: Status): ReadonlyArray<string> =>
  conditions
    .map(({ _tag }) => _tag)
    .filter((tag) => !aboutOthers.includes(tag))
    .sort((a, b) => Number(consequences.includes(a)) - Number(consequences.includes(b)))

/** A sentence for each condition of a replica that is a cause. */
export const causeNotes = (status: Status): ReadonlyArray<string> => notesOn(status, (tag) => !consequences.includes(tag))

/** A sentence for each of its other conditions. One about the whole cluster is the same at each replica. */
export const consequenceNotes = (status: Status): ReadonlyArray<string> => notesOn(status, (tag) => consequences.includes(tag))

const notesOn = (status: Status, isWanted: (tag: string) => boolean): ReadonlyArray<string> =>
  withReason(status)
    .filter(({ _tag }) => isWanted(_tag))
    .map(({ _tag, message }) => (_tag === 'NoCommits' || message.startsWith(`${status.id} `) ? message : `${status.id}: ${message}`))

/**
 * The reason why a replica is not ready is one of its conditions, unless it has stopped. That reason may go on to
 * quote its cause, which has a sentence of its own here.
 */
const withReason = ({ id, reason, conditions }: Status): Status['conditions'] => {
  if (reason === null) return conditions
  const unready = conditions.find(({ message }) => reason.startsWith(message))
  const others = conditions.filter((one) => one !== unready)
  const own = others.reduce((text, { message }) => text.replace(` ${message}`, ''), reason)
  return [{ _tag: unready?._tag ?? '', message: `${own} Meanwhile ${id} is not ready.` }, ...others]
}
