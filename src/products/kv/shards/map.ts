import type { CallOffReason } from '../division/state.js'
import type { Key } from '../../service/key.js'
import type { Part } from '../part.js'
import type { Address } from '../../../raft/state/address.js'

/**
 * The map of a sharded store: its machines, and where the replicas of each group should be and are. It is a value, made
 * by the actions of operators (`actions.ts`) and by what machines report (`reports.ts`). What a machine has to do
 * follows from it (`duties.ts`).
 *
 * The map decides where replicas are. It does not decide which keys a group has: the logs do (src/products/kv/part.ts).
 */
export interface ShardMap {
  /** Each action of an operator that changes something adds 1. */
  readonly epoch: number
  /** The replicas of each group, if there are so many machines. */
  readonly copies: number
  /** By name. */
  readonly machines: Readonly<Record<string, Machine>>
  /** The number of the next group. None is used twice. */
  readonly nextGroup: number
  /** In the order of their numbers. */
  readonly groups: ReadonlyArray<ShardGroup>
  /** The users and roles for all groups. Left out: group 0 has not published them yet, and no shard may begin. */
  readonly users?: MapUsers
  /** The last divisions that were called off. Their groups have left the map. */
  readonly calledOff?: ReadonlyArray<{ readonly group: number; readonly reason: CallOffReason }>
}

/**
 * The users and roles of group 0, on their way to all other groups. `edition` rises with each change. `request` gives
 * them to a shard: the bytes of `encodeRequest`, as a binary string.
 */
export interface MapUsers {
  readonly edition: number
  readonly request: string
}

/** A machine, which keeps replicas of many groups. */
export interface Machine extends Addresses {
  /** It gets no replicas, and those that it has move away. */
  readonly isDrained: boolean
  /** It was silent for so long that its replicas are made anew elsewhere. It gets others when it answers again. */
  readonly isLost?: true
  /** It has not answered for some seconds. It keeps its replicas, and gets others only if no other machine can. */
  readonly isSilent?: true
  /** Its replica of the map was damaged. The map's group has to take the one with this incarnation. */
  readonly mapReplica?: string
  /** It joins, perhaps under a name that another one had. The map's group has to forget that one first. */
  readonly isNew?: true
}

/** Where a machine is reached, if it has joined later. Those of the first machines are in the log of group 1. */
export interface Addresses {
  readonly peerAddress?: Address
  readonly clientAddress?: Address
}

/** A machine that joins. */
export interface NewMachine extends Addresses {
  readonly id: string
}

/** A Raft group that holds a shard of the keys. */
export interface ShardGroup {
  readonly group: number
  /** All its keys begin with it. */
  readonly prefix: Key
  /** The group that gives it its keys. Null for the root, which begins with all. */
  readonly parent: number | null
  readonly keys: KeysStage
  /** The machines that should have a replica, in order of their names. */
  readonly wanted: ReadonlyArray<string>
  /** The epoch that brought these machines. What a machine did before may be undone again. */
  readonly wantedAt: number
  /** The one of them that should lead, so that the work is spread. */
  readonly preferredLeader: string
  /** The leader, as the newest leader has reported. */
  readonly leader: string | null
  /** The replicas that there are, by machine. */
  readonly replicas: Readonly<Record<string, ReplicaStage>>
  /** The leader's term, and the log index of its configuration, as last reported. Older reports are ignored. */
  readonly toldAt: { readonly term: number; readonly index: number }
  /** The edition of the users and roles that count in this group, as last reported. */
  readonly users?: number
  /**
   * From before its division starts until the parent has deleted its copy: `keys` `of` so many were copied. It may
   * serve while its keys are still `Wanted` here. `isUnwanted`: an operator has asked for the call-off.
   */
  readonly copy?: { readonly keys: number; readonly of: number; readonly isUnwanted?: true }
  /** Left out: it was bootstrapped only once. */
  readonly refounded?: Refounded
}

/** A group lost its majority, and was bootstrapped again with the log of one replica. */
export interface Refounded {
  /** The term in which it began again, far above all former ones. */
  readonly term: number
  /** The machines that may still have a replica from before. They get a new one only after they have deleted that. */
  readonly stale: ReadonlyArray<string>
}

/** `Wanted`: the parent still has them. `Given`: the parent refuses them. `Held`: the group serves them. */
export type KeysStage = 'Wanted' | 'Given' | 'Held'

/** `Founder`: the group begins here. `Ready`: it is empty and waits for the log. `Member`: the group's log names it. */
export type ReplicaStage = 'Founder' | 'Ready' | 'Member'

/** The addresses of a machine or a member, without its other fields. */
export const addressesIn = ({ peerAddress: peers, clientAddress: clients }: Addresses): Addresses => ({
  ...(peers && { peerAddress: { host: peers.host, port: peers.port } }),
  ...(clients && { clientAddress: { host: clients.host, port: clients.port } }),
})

/** The map's own group. */
export const mapGroup = 1

/** The map before it begins. */
export const noMap: ShardMap = { epoch: 0, copies: 3, machines: {}, nextGroup: 2, groups: [] }

export const groupIn = ({ groups }: ShardMap, number: number): ShardGroup | undefined => groups.find(({ group }) => group === number)

/** The machines that vote in a group. */
export const votersOf = ({ replicas }: Pick<ShardGroup, 'replicas'>): ReadonlyArray<string> =>
  Object.keys(replicas).filter((machine) => replicas[machine] !== 'Ready')

/** False for a machine that is silent or lost, or that has left. */
export const answers = ({ machines }: ShardMap, machine: string): boolean =>
  Object.hasOwn(machines, machine) && machines[machine]!.isSilent !== true && machines[machine]!.isLost !== true
/**
 * The parts whose former groups refuse them, the longest prefix first. A log may have given more than the map knows.
 */
export const givenParts = ({ groups }: ShardMap): ReadonlyArray<Part> =>
  groups
    .flatMap(({ group, prefix, parent, keys }) => (parent === null || keys === 'Wanted' ? [] : [{ prefix, group }]))
    .sort((a, b) => b.prefix.length - a.prefix.length)

/** The map with another value of one group. */
export const withGroup = (map: ShardMap, changed: ShardGroup): ShardMap => ({
  ...map,
  groups: map.groups.map((one) => (one.group === changed.group ? changed : one)),
})

/** True if a machine may have a replica from before the group was bootstrapped again. */
export const isStale = ({ refounded }: ShardGroup, machine: string): boolean => refounded?.stale.includes(machine) === true
