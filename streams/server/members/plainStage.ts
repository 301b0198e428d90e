import { type Configuration, isVoter, membersOf } from '../../../src/raft/state/configuration.js'
import type { MembershipFailure, MembershipProgress } from '../../sinks/membershipProgress.js'
import type { Aborted } from '../../base/abort.js'

/** The members by name. `joint` is true while old and new voters decide together (§6). */
export const jsonOfMembers = (configuration: Configuration) => ({
  joint: configuration._tag === 'Joint',
  members: membersOf(configuration).map((member) => ({ ...member, votes: isVoter(configuration, member) })),
})

/** A stage of a change of members that can be sent as JSON. It has the members in place of a configuration. */
export type PlainStage = Exclude<MembershipFailure, Aborted> | { readonly _tag: Exclude<MembershipProgress, MembershipFailure>['_tag'] }

export const plainStage = (stage: MembershipProgress): PlainStage => {
  if (stage._tag !== 'Joint' && stage._tag !== 'Committed') return stage
  const { configuration, ...rest } = stage
  return { ...rest, ...jsonOfMembers(configuration) }
}
