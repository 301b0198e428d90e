import { type Configuration, isVoter, membersOf } from '../../../src/raft/state/configuration.js'
import type { ShardStep } from '../../../src/products/kv/shards/steps.js'
import type { MembershipFailure, MembershipProgress } from '../../sinks/membershipProgress.js'
import type { NotRearranged } from './notRearranged.js'

/** The members by name. `joint` is true while old and new voters decide together (§6). */
export const jsonOfMembers = (configuration: Configuration) => ({
  joint: configuration._tag === 'Joint',
  members: membersOf(configuration).map((member) => ({ ...member, votes: isVoter(configuration, member) })),
})

/**
 * A stage of a change of members as servers send it to each other and to clients: as JSON, with the members in place of
 * a configuration. In a sharded store, the steps of its groups are stages too.
 */
export type ReportedStage = ReportedFailure | { readonly _tag: Exclude<MembershipProgress, MembershipFailure>['_tag'] } | ShardStep

export type ReportedFailure = Exclude<MembershipFailure, { readonly _tag: 'Aborted' }> | NotRearranged

export const reportedStage = (stage: MembershipProgress): ReportedStage => {
  if (stage._tag !== 'Joint' && stage._tag !== 'Committed') return stage
  const { configuration, ...rest } = stage
  return { ...rest, ...jsonOfMembers(configuration) }
}
