import type { GiveUp } from '../shardCommands.js'
import { rootGroup } from '../part.js'
import { isNodeId } from '../../../raft/ids.js'
import { available, type GroupRecovery } from './actions.js'
import { isBinary } from './checks.js'
import { answers, groupIn, isStale, type ShardGroup, type ShardMap, votersOf } from './map.js'

/*
 * Derives a machine's duties from the map. Each machine computes its own duties, so it needs no orders. Every duty may
 * be done twice, and one that was done is no duty any more.
 */

/** The most replicas that a machine receives at the same time. */
const maxArriving = 2

/** A group of which a machine keeps a replica. */
export interface Kept {
  readonly group: number
  /** The group begins here. Otherwise the replica begins empty, and gets the log from the others. */
  readonly isFounder: boolean
  /** The term in which it has to bootstrap the group again, with the log that it has. */
  readonly rebootstrapTerm?: number
}

/** The replicas that a machine has to keep. It deletes all others. */
export const keptBy = (map: ShardMap, machine: string): ReadonlyArray<Kept> => {
  const present = map.groups.filter(({ replicas }) => replicas[machine] !== undefined)
  const arriving = present.filter(({ replicas }) => replicas[machine] !== 'Member').length
  // A founder comes first: until then there is nothing to join.
  const waiting = map.groups.filter(
    (one) => one.wanted.includes(machine) && !present.includes(one) && !isUnborn(one) && !isStale(one, machine),
  )
  return [...present, ...waiting.slice(0, Math.max(0, maxArriving - arriving))].map(({ group, replicas, refounded }) => ({
    group,
    isFounder: replicas[machine] === 'Founder',
    ...(replicas[machine] === 'Founder' && refounded !== undefined && { rebootstrapTerm: refounded.term }),
  }))
}

const isUnborn = ({ replicas }: ShardGroup): boolean => Object.values(replicas).includes('Founder')

/** The members of a group, as its log has them. */
export interface Members {
  readonly voters: ReadonlyArray<string>
  readonly learners: ReadonlyArray<string>
}

/** A change of members (§6). */
export interface MembersChange {
  readonly add: ReadonlyArray<string>
  readonly promote: ReadonlyArray<string>
  readonly remove: ReadonlyArray<string>
}

/**
 * The change that the leader of a group has to make; null if its members are those that are wanted. A replica leaves
 * only with the change that brings the last one that is wanted. So a group never has fewer than before.
 */
export const membersChange = (map: ShardMap, group: number, { voters, learners }: Members): MembersChange | null => {
  const one = groupIn(map, group)
  if (one === undefined) return null
  const { wanted, replicas } = one
  const isMember = (machine: string): boolean => voters.includes(machine) || learners.includes(machine)
  const add = wanted.filter((machine) => isNodeId(machine) && !isMember(machine) && replicas[machine] === 'Ready')
  const promote = wanted.filter((machine) => learners.includes(machine))
  const isComplete = wanted.every((machine) => isMember(machine) || add.includes(machine))
  const remove = [...(isComplete ? voters : []), ...learners].filter((machine) => !wanted.includes(machine))
  return add.length + promote.length + remove.length === 0 ? null : { add, promote, remove }
}

/**
 * The keys that a group has to give up: the groups that get them are complete. It must have begun its own history. That
 * would take back what it gave before.
 */
export const givenBy = (map: ShardMap, group: number): ReadonlyArray<GiveUp> =>
  groupIn(map, group)?.keys !== 'Held'
    ? []
    : map.groups
        .filter((one) => one.parent === group && one.keys === 'Wanted' && isComplete(one) && isBinary(one.prefix))
        .map((one) => ({ _tag: 'GiveUp', prefix: one.prefix, group: one.group }))

/**
 * True if these users and roles count in every group. A group that gets its keys later begins with the newest ones, and
 * until then it answers no client. One that receives a copy may begin before the map knows it.
 */
export const areUsersTaken = ({ users, groups }: ShardMap, edition: number): boolean =>
  users !== undefined &&
  users.edition >= edition &&
  groups.every((one) => one.group === rootGroup || (one.keys === 'Wanted' && one.copy === undefined) || (one.users ?? 0) >= edition)

/** True if all replicas are members, and no other is. */
export const isComplete = ({ wanted, replicas }: ShardGroup): boolean =>
  Object.keys(replicas).length === wanted.length && wanted.every((machine) => replicas[machine] === 'Member')

/**
 * A new group begins with one voter, and gets the others one by one. If it loses its majority meanwhile, the leader of
 * the map bootstraps it again: it has served no key, so nothing is lost. Undefined if there is no such group.
 */
export const dueRecovery = (map: ShardMap): GroupRecovery | undefined => {
  const isStuck = (group: ShardGroup): boolean => {
    const voters = votersOf(group)
    const { length } = voters.filter((machine) => answers(map, machine))
    const grows = voters.length < group.wanted.length || voters.some((machine) => !Object.hasOwn(map.machines, machine))
    return (
      group.keys === 'Wanted' &&
      group.copy === undefined &&
      grows &&
      2 * length <= voters.length &&
      group.wanted.some((machine) => answers(map, machine))
    )
  }
  const stuck = map.groups.find(isStuck)
  return stuck && { group: stuck.group, force: true }
}

/** The most machines that vote on the map. All others learn it. */
const maxMapVoters = 5

/** The change of members that the map's own leader has to make: each machine learns the map, and some vote on it. */
export const mapMembersChange = (
  map: ShardMap,
  { voters, learners }: Members,
): (MembersChange & { readonly demote: ReadonlyArray<string> }) | null => {
  const all = [...new Set([...Object.keys(map.machines), ...map.groups.flatMap(({ replicas }) => Object.keys(replicas))])]
  const isKnown = (machine: string): boolean => isNodeId(machine) && map.machines[machine]?.isNew !== true
  const machines = all.filter(isKnown)
  const fit = available(map).filter(isKnown)
  const first = [...voters.filter((machine) => fit.includes(machine)), ...fit.filter((machine) => !voters.includes(machine))]
  // An even number of voters survives no more than the odd one below it.
  const count = Math.min(maxMapVoters, fit.length - 1 + (fit.length % 2))
  // A silent voter stays one. But when the voters change anyway, those that answer come first.
  const isSettled = voters.length === count && voters.every((machine) => fit.includes(machine))
  const wanted = (isSettled ? first : first.sort((a, b) => Number(answers(map, b)) - Number(answers(map, a)))).slice(0, count)
  const add = machines.filter((machine) => !voters.includes(machine) && !learners.includes(machine))
  const promote = wanted.filter((machine) => learners.includes(machine))
  const demote = voters.filter((machine) => machines.includes(machine) && !wanted.includes(machine))
  const remove = [...voters, ...learners].filter((machine) => !machines.includes(machine))
  return add.length + promote.length + demote.length + remove.length === 0 ? null : { add, promote, demote, remove }
}

/** The machine to which the leader of a group has to hand over; null if it stays. */
export const successor = (map: ShardMap, group: number, leader: string): string | null => {
  const one = groupIn(map, group)
  return one === undefined || one.preferredLeader === leader || !isComplete(one) ? null : one.preferredLeader
}

/** The voters that stay in a group, for a leader that leaves it. The one that should lead comes first. */
export const heirs = (map: ShardMap, group: number, { voters }: Members): ReadonlyArray<string> => {
  const { wanted = [], preferredLeader } = groupIn(map, group) ?? {}
  const staying = voters.filter((machine) => wanted.includes(machine))
  return [...staying.filter((machine) => machine === preferredLeader), ...staying.filter((machine) => machine !== preferredLeader)]
}
