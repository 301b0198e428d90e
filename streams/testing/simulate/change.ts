import type { Configuration, Member } from '../../../src/raft/state/configuration.js'
import type { Membership } from '../../server/contract/membershipRequest.js'

/** A newcomer. The leader can learn the name of its disk from the first answer. */
export interface Newcomer {
  readonly id: string
  readonly incarnation?: string
  readonly learner?: boolean
}

/** A change of members, as the operators of a simulation ask for it. */
export interface OperatorChange extends Membership {
  readonly add?: ReadonlyArray<Newcomer>
}

/** `add n4, remove n1 n2` */
export const describeChange = ({ add = [], promote = [], demote = [], remove = [] }: OperatorChange): string => {
  const newcomers = add.map(({ id, learner }) => (learner === true ? `${id} as a learner` : id))
  return Object.entries({ add: newcomers, promote, demote, remove })
    .flatMap(([what, servers]) => (servers.length === 0 ? [] : [`${what} ${servers.join(' ')}`]))
    .join(', ')
}

/** True if the members of the configuration are as the change asked. */
export const isAsAsked = ({ add = [], promote = [], demote = [], remove = [] }: OperatorChange, configuration: Configuration): boolean => {
  if (configuration._tag === 'Joint') return false
  const { voters, learners } = configuration
  const added = add.map(({ id }) => id)
  const voting = add.filter(({ learner }) => learner !== true).map(({ id }) => id)
  return (
    [...voting, ...promote].every(isIn(voters)) &&
    demote.every(isIn(learners)) &&
    !remove.filter((id) => !added.includes(id)).some(isIn([...voters, ...learners]))
  )
}

const isIn =
  (members: ReadonlyArray<Member>) =>
  (id: string): boolean =>
    members.some((member) => member.id === id)
