import { isIncarnation, isNodeId, type NodeId } from '../../../src/raft/ids.js'
import { type Address, isAddress } from '../../../src/raft/state/address.js'
import type { Versions } from '../../../src/raft/state/version.js'
import { isWhole } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { checkNames, namesIn } from '../../../src/options/names.js'
import type { MembershipRequest, NewServer } from '../../sinks/membershipPlan.js'

/**
 * A server to add: its name, or its name and its addresses. It votes as soon as it has caught up; with `learner: true`
 * it never votes. `incarnation` names its data directory. You may leave it out: the leader learns it from the first
 * answer.
 */
export type ServerToAdd =
  | string
  | {
      readonly id: string
      readonly incarnation?: string | null
      readonly peerAddress?: Address
      readonly clientAddress?: Address
      readonly learner?: boolean
    }

/** A member and its new addresses. An address that is left out stays. */
export interface MovedServer {
  readonly id: string
  readonly peerAddress?: Address
  readonly clientAddress?: Address
}

/**
 * A change of members. To readmit a server that has lost its disk, put its name into both `remove` and `add`. It keeps
 * its addresses if `add` gives none. A change after which no majority would answer is refused as `NoMajorityAnswers`,
 * unless `force` is true. A cluster that heals itself does not admit a removed data directory again, unless `mayReturn`
 * is true.
 *
 * @example
 * server.changeMembership({ add: ['n4'], promote: ['n5'], demote: ['n2'], remove: ['n1'] })
 * server.changeMembership({ remove: ['n3'], add: ['n3'] }) // n3 has a new, empty disk
 */
export interface Membership {
  readonly add?: ReadonlyArray<ServerToAdd>
  readonly promote?: ReadonlyArray<string>
  readonly demote?: ReadonlyArray<string>
  readonly remove?: ReadonlyArray<string>
  readonly move?: ReadonlyArray<MovedServer>
  readonly mayReturn?: boolean
  readonly force?: boolean
  /** @internal See `holdsVersion`. */
  readonly versions?: Required<Versions>
}

/** The codec of a change would bring io-ts into a page's bundle. */
const areVersions = (given: Versions | null | undefined): given is Required<Versions> =>
  [given?.version, given?.stateMachineVersion].every((version) => isWhole(version) && version >= 1)

/** The same request with checked names. Throws `InvalidOption`. */
export const membershipRequest = (membership: Membership): MembershipRequest => {
  if (typeof membership !== 'object' || (membership as unknown) === null) throw new InvalidOption('membership', 'must be an object')
  const { versions } = membership
  if (areVersions(versions)) return { versions }
  if (Array.isArray(membership)) throw new InvalidOption('membership', `must have one of ${lists.join(', ')}`)
  checkNames(membership as Omit<Membership, 'versions'>, [...lists, 'mayReturn', 'force'], { within: 'membership' })
  return {
    add: listOf('add', membership.add).map((server) => serverIn('add', fields, typeof server === 'string' ? { id: server } : server)),
    promote: listOf('promote', membership.promote).map(nameIn('promote')),
    demote: listOf('demote', membership.demote).map(nameIn('demote')),
    remove: listOf('remove', membership.remove).map(nameIn('remove')),
    move: listOf('move', membership.move).map((server) => serverIn('move', movedFields, server)),
    ...(isSet('mayReturn', membership.mayReturn) && { mayReturn: true }),
    ...(isSet('force', membership.force) && { force: true }),
  }
}

const lists = ['add', 'promote', 'demote', 'remove', 'move'] as const

const isSet = (name: string, flag: unknown = false): boolean => {
  if (typeof flag !== 'boolean') throw new InvalidOption(`membership.${name}`, 'must be true or false')
  return flag
}

const listOf = <A>(name: string, list: ReadonlyArray<A> | undefined): ReadonlyArray<A> => {
  if (list === undefined) return []
  if (!Array.isArray(list as unknown)) throw new InvalidOption(`membership.${name}`, 'must be a list')
  return list
}

const nameIn =
  (list: string) =>
  (id: string): NodeId => {
    if (!isNodeId(id))
      throw new InvalidOption(`membership.${list}`, `names must match [a-z0-9][a-z0-9._-]{0,63}, not ${JSON.stringify(id)}`)
    return id
  }

type Fields<A> = { readonly [Name in keyof Required<A>]: (value: unknown) => boolean }
const movedFields: Fields<MovedServer> = { id: isNodeId, peerAddress: isAddress, clientAddress: isAddress }
const fields: Fields<NewServer> = {
  ...movedFields,
  incarnation: (value) => value === null || isIncarnation(value),
  learner: (value) => typeof value === 'boolean',
}

const serverIn = <A extends { readonly id: NodeId }>(list: 'add' | 'move', known: Fields<A>, server: Exclude<ServerToAdd, string>): A => {
  nameIn(list)((server as { readonly id?: string } | null)?.id as string)
  checkNames<Record<string, unknown>, string>(server, namesIn(known), { within: `membership.${list}` })
  const given = Object.entries<(value: unknown) => boolean>(known).flatMap(([name, isFit]) => {
    const value = server[name as keyof typeof server]
    if (value === undefined) return []
    if (isFit(value)) return [[name, value]]
    throw new InvalidOption(`membership.${list}`, `${server.id}: ${name} cannot be ${JSON.stringify(value)}`)
  })
  return Object.fromEntries(given) as A
}
