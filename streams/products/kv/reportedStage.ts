import type { PlainStage } from '../../server/members/plainStage.js'
import type { ShardStep } from '../../../src/products/kv/shards/steps.js'
import type { MembershipFailure } from '../../sinks/membershipProgress.js'
import type { NotRearranged } from './notRearranged.js'

/** A stage of a change of members, as servers send it. In a sharded store, the steps of its groups are stages too. */
export type ReportedStage = PlainStage | NotRearranged | ShardStep

export type ReportedFailure = Exclude<MembershipFailure, { readonly _tag: 'Aborted' }> | NotRearranged
