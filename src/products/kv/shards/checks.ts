import type { Key } from '../../service/key.js'
import { isNodeId } from '../../../raft/ids.js'
import { isAddress } from '../../../raft/state/address.js'
import { type Acted, available, leave } from './actions.js'
import { answers, type NewMachine, type ShardMap } from './map.js'

/*
 * Validates actions on the map of shards. A machine checks an action before it proposes it, and the reducers check it
 * again. Each check gives a sentence that says what to do, or null. Maps before `checkedSince` took anything, and the
 * last functions here clean them.
 */

/**
 * The version of the map from which its reducers check. There is none from 2 to 6: release 131b461f could give the
 * map's group the version of group 0, up to 6, and such a group must start.
 */
export const checkedSince = 7

/** The version of the map. It brought silent machines and the recovery of one group. */
export const mapVersion = 8

export const maxPrefixBytes = 4_096
/** The most groups, and the most machines. Each machine has the whole map. */
export const maxInMap = 1_000

/** Machines are the properties of records, and each record has a `constructor`. */
export const isMachineName = (name: unknown): name is string => isNodeId(name) && !(name in Object.prototype)

/** True if each unit is a byte, as in a `Key`. */
export const isBinary = (text: string): text is Key => !/[\u0100-\uffff]/.test(text)

export const nameProblem = (name: unknown): string | null => {
  if (isMachineName(name)) return null
  const rule = 'use up to 64 of a-z, 0-9, ".", "_" and "-", and begin with a letter or a digit'
  return `${quoted(name)} cannot name a machine: ${isNodeId(name) ? 'it is reserved, so choose another' : rule}.`
}

/** For a machine that an action takes replicas from. Any name that the map has can be removed. */
export const knownNameProblem = (map: ShardMap, name: string): string | null => (namesIn(map).includes(name) ? null : nameProblem(name))

export const joinProblem = (map: ShardMap, { id, peerAddress, clientAddress }: NewMachine): string | null => {
  if (!isMachineName(id)) return nameProblem(id)
  if ([peerAddress, clientAddress].some((address) => address !== undefined && !isAddress(address)))
    return `An address of ${id} is not valid: give a host, and a port from 1 to 65,535.`
  const names = Object.keys(map.machines)
  return names.length < maxInMap || names.includes(id) ? null : `The store has ${maxInMap} machines: one must leave first.`
}

/**
 * For a machine that is to give up its replicas. One that does not answer adds no safety, so it may go. But a drain
 * that waits for it would then end with fewer replicas.
 */
export const copiesProblem = (map: ShardMap, name: string): string | null => {
  const { length } = available(map).filter((other) => other !== name)
  return length > 0 && length < map.copies && available(map).includes(name) && (answers(map, name) || isDraining(map))
    ? `Without ${name}, each group would have only ${length} of ${map.copies} replicas. Join another machine first, or accept fewer with --force (\`force\`).`
    : null
}

const isDraining = (map: ShardMap): boolean =>
  map.groups.some(({ replicas }) => Object.keys(replicas).some((id) => answers(map, id) && map.machines[id]!.isDrained))

export const groupProblem = (group: number): string | null =>
  Number.isSafeInteger(group) && group >= 0 && !Object.is(group, -0) ? null : 'A group has a whole number: `rxraft shards` lists them.'

export const moveProblem = (
  map: ShardMap,
  { group, from, to }: { readonly group: number; readonly from?: string; readonly to: string },
): string | null => groupProblem(group) ?? nameProblem(to) ?? (from === undefined ? null : knownNameProblem(map, from))

export const prefixProblem = (prefix: string): string | null => {
  if (!isBinary(prefix)) return 'A prefix in the map has one unit for each byte: encode it as UTF-8.'
  if (prefix === '') return 'The prefix is empty: name the beginning of some keys, such as /users/.'
  return prefix.length > maxPrefixBytes ? `A prefix has at most ${maxPrefixBytes} bytes, not ${prefix.length}: name a shorter one.` : null
}

export const divideProblem = ({ groups }: ShardMap, prefix: string): string | null => {
  if (groups.some((one) => one.prefix === prefix && one.parent !== null)) return null
  return prefixProblem(prefix) ?? (groups.length < maxInMap ? null : `The store has ${maxInMap} groups, and can have no more.`)
}

/** The map without the groups whose prefix is not a key. No log could give them keys, so they have none. */
export const withoutUnfitGroups = (map: ShardMap): ShardMap => ({ ...map, groups: map.groups.filter(({ prefix }) => isBinary(prefix)) })

/** A name in the map that no machine can have, and that can leave. The leader of the map removes it. */
export const unfitMachine = (map: ShardMap): string | undefined =>
  namesIn(map).find((name) => !isMachineName(name) && !hasReplica(map, name) && isDone(leave(map, name)))

const isDone = ({ _tag }: Acted): boolean => _tag === 'Right'

const hasReplica = ({ groups }: ShardMap, name: string): boolean =>
  isNodeId(name) && groups.some(({ replicas }) => Object.hasOwn(replicas, name) && replicas[name] !== 'Founder')

const namesIn = ({ machines, groups }: ShardMap): ReadonlyArray<string> => [
  ...Object.keys(machines),
  ...groups.flatMap(({ wanted }) => wanted),
]

const quoted = (name: unknown): string => (typeof name === 'string' ? JSON.stringify(name.slice(0, 80)) : `A value of type ${typeof name}`)
