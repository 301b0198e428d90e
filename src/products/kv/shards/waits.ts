import { either } from 'fp-ts'
import { mapVersion } from './checks.js'
import { calledOffProblem, tooLate } from './copy.js'
import { isComplete } from './duties.js'
import { answers, groupIn, mapGroup, type ShardGroup, type ShardMap, votersOf, isStale } from './map.js'
import type { Waiting } from './steps.js'

/*
 * An action is done when the state that it wants holds, also if another call asked first. Until then, these functions
 * say what it waits for.
 */

/** What a machine sees while its action goes on. */
export interface ActionProgress {
  readonly map: ShardMap
  /** The first map that has the action. */
  readonly first: ShardMap
  /** The version of the map. It rises when all machines are upgraded. */
  readonly version: number
  /** The machines that vote on the map. */
  readonly voters: ReadonlyArray<string>
  /** The groups that this action gave other machines. */
  readonly changed: ReadonlyArray<number>
}

/** What an action still waits for; nothing when it is done. Left: a sentence, since a later action has undone it. */
export type Goal = (progress: ActionProgress) => either.Either<string, ReadonlyArray<Waiting>>

/** The prefix has a group that serves its keys. */
export const divided =
  (prefix: string): Goal =>
  (progress) => {
    const { map, first } = progress
    const asked = first.groups.find((one) => one.prefix === prefix)
    const problem = asked === undefined ? null : calledOffProblem(map, asked.group)
    const group = map.groups.find((one) => one.prefix === prefix)
    if (problem !== null || group === undefined) return either.left(problem ?? 'The new group was removed meanwhile: ask again.')
    const waits = unsettled(progress, (one) => one === group)
    const isDone = group.keys === 'Held' && group.copy === undefined
    return either.right(isComplete(group) && !isDone ? [...waits, waiting(group.group, keysWait(map, group))] : waits)
  }

/** The group that was to get the prefix has left the map. */
export const calledOff =
  (prefix: string): Goal =>
  ({ map, first }) => {
    const group = map.groups.find((one) => one.group === first.groups.find((asked) => asked.prefix === prefix)?.group)
    if (group === undefined) return either.right([])
    return group.keys === 'Wanted'
      ? either.right([waiting(group.group, `waits for group ${group.parent} to call off`)])
      : either.left(tooLate)
  }

/** The machine answers, and has the replicas that are meant for it. */
export const joined =
  (machine: string): Goal =>
  (progress) => {
    const { map } = progress
    if (map.machines[machine]?.isDrained !== false) return either.left(`${machine} was drained or has left meanwhile.`)
    const waits = unsettled(progress, ({ wanted, replicas }) => wanted.includes(machine) && replicas[machine] !== 'Member')
    return either.right(waits.length > 0 || answers(map, machine) ? waits : [waiting(mapGroup, forSilent([machine]))])
  }

/** The machine has no replica and no vote on the map, so it can be stopped. */
export const emptied =
  (machine: string): Goal =>
  (progress) => {
    const { map, voters } = progress
    if (map.machines[machine]?.isDrained === false) return either.left(`${machine} has joined again meanwhile.`)
    const waits = unsettled(progress, ({ replicas }) => Object.hasOwn(replicas, machine))
    const votes = waits.length === 0 && voters.includes(machine)
    return either.right(votes ? [waiting(mapGroup, `waits for a majority to take the vote of ${machine}`)] : waits)
  }

/** The group has a replica on the machine, and no more the one that it replaces. */
export const moved =
  (group: number, to: string): Goal =>
  (progress) =>
    groupIn(progress.map, group)?.wanted.includes(to) === true
      ? either.right(unsettled(progress, (one) => one.group === group))
      : either.left(`Group ${group} was given other machines meanwhile, and gets no replica on ${to}.`)

/** The group serves, and has its replicas on all its machines that answer. */
export const recovered =
  (number: number): Goal =>
  ({ map, version }) => {
    const group = groupIn(map, number)
    if (group === undefined) return either.left(`Group ${number} was removed meanwhile.`)
    const isDone = group.leader !== null && group.wanted.every((machine) => group.replicas[machine] === 'Member' || !answers(map, machine))
    return either.right(isDone ? [] : [waiting(number, replicasWait(map, group, version))])
  }

const waiting = (group: number, reason: string): Waiting => ({ _tag: 'Waiting', group, reason })

/** The waits of the groups that an action has changed, and of those that it is about. */
const unsettled = ({ map, changed, version }: ActionProgress, isAbout: (group: ShardGroup) => boolean): ReadonlyArray<Waiting> =>
  map.groups
    .filter((one) => (changed.includes(one.group) || isAbout(one)) && !isComplete(one))
    .map((one) => waiting(one.group, replicasWait(map, one, version)))

/** Why a group does not have its wanted replicas yet. */
const replicasWait = (map: ShardMap, group: ShardGroup, version: number): string => {
  const { wanted, replicas } = group
  const voters = votersOf(group)
  const isSilent = (machine: string): boolean => !answers(map, machine)
  const [founder] = voters.filter((machine) => replicas[machine] === 'Founder')
  const missing = wanted.filter((machine) => !voters.includes(machine))
  if (lacksMajority(map, group)) return withoutMajority(map, group)
  if (founder !== undefined) return `waits for ${founder} to found it`
  if (missing.some(isSilent)) return forSilent(missing.filter(isSilent))
  const [next] = missing
  if (next !== undefined) {
    const work = replicas[next] === 'Ready' ? 'receive the log' : isStale(group, next) ? 'delete its former replica' : 'make a replica'
    // A group rises to the newest version when its own machines are upgraded.
    return `waits for ${next} to ${work}${version < mapVersion ? ', or for its upgrade if it runs an older release than the group' : ''}`
  }
  // The machines that stay must be a majority by themselves.
  if (2 * wanted.filter(isSilent).length >= wanted.length) return forSilent(wanted.filter(isSilent))
  const leaving = Object.keys(replicas).filter((machine) => !wanted.includes(machine))
  return `waits for its leader to remove ${leaving.join(', ')}`
}

const forSilent = (machines: ReadonlyArray<string>): string =>
  `waits for ${machines.join(', ')}, which ${machines.length === 1 ? 'does' : 'do'} not answer`

/** Why the division of a group with all its replicas has not ended. */
const keysWait = (map: ShardMap, group: ShardGroup): string => {
  const { keys, parent, copy } = group
  const lost = [group, groupIn(map, parent!)!].find((one) => lacksMajority(map, one))
  if (lost !== undefined)
    return lost === group ? withoutMajority(map, group) : `waits for group ${parent}, which ${withoutMajority(map, lost)}`
  if (keys === 'Given') return 'waits for its leader to begin'
  if (keys === 'Held') return `waits for group ${parent} to delete its copy of the keys`
  if (copy !== undefined) return `waits for the copy of its keys from group ${parent}`
  return `waits for group ${parent}, which gives keys to one group at a time, and only an empty prefix until all machines are upgraded`
}

const silentIn = (map: ShardMap, group: ShardGroup): ReadonlyArray<string> => votersOf(group).filter((machine) => !answers(map, machine))

export const lacksMajority = (map: ShardMap, group: ShardGroup): boolean => 2 * silentIn(map, group).length >= votersOf(group).length

const withoutMajority = (map: ShardMap, group: ShardGroup): string => `has no majority, and ${forSilent(silentIn(map, group))}`
