import { either } from 'fp-ts'
import type { Key } from '../../service/key.js'
import { rootGroup } from '../part.js'
import { answers, groupIn, type Machine, type NewMachine, type ShardGroup, type ShardMap, votersOf, withGroup } from './map.js'
import { preferring, spread, spreadLeaders } from '../../service/spread.js'

/*
 * The actions of operators. Each gives the next map, or says why there is none. Only `join`, `leave`, `drain` and a new
 * boundary spread replicas anew, so a group stays where `move` has put it until then.
 */

/** Left: a sentence that says what to do. The same map: nothing changes. */
export type Acted = either.Either<string, ShardMap>

/**
 * Begins the map of a store. All machines have a replica of the root already, and `copies` of them keep it.
 *
 * @example
 * begin(noMap, { machines: ['n1', 'n2', 'n3', 'n4'], copies: 3 })
 */
export const begin = (
  map: ShardMap,
  { machines, copies }: { readonly machines: ReadonlyArray<string>; readonly copies: number },
): Acted => {
  if (map.epoch > 0) return either.right(map)
  const all = [...machines].sort()
  const root: ShardGroup = {
    group: rootGroup,
    prefix: '' as Key,
    parent: null,
    keys: 'Held',
    wanted: all,
    wantedAt: 0,
    preferredLeader: '',
    leader: null,
    replicas: Object.fromEntries(all.map((machine) => [machine, 'Member'] as const)),
    toldAt: neverReported,
  }
  const joined = Object.fromEntries(all.map((machine) => [machine, { isDrained: false }]))
  return either.right(spreadAnew({ ...map, copies, machines: joined, groups: [root] }))
}

/** A machine joins, or comes back after it was drained. */
export const join = (map: ShardMap, { id, ...addresses }: NewMachine): Acted => {
  const known = map.machines[id]
  if (known?.isDrained === false) return either.right(map)
  if (known !== undefined) return either.right(withMachine(map, id, { ...notSilent(known), ...addresses, isDrained: false }))
  const former = map.groups.find(({ replicas }) => replicas[id] !== undefined)
  return former === undefined
    ? either.right(withMachine(map, id, { ...addresses, isDrained: false, isNew: true }))
    : either.left(`${id} has left, and its replica of group ${former.group} is still being replaced: join it again after that.`)
}

/** The replicas of a machine move away, and it gets no others. */
export const drain = (map: ShardMap, machine: string): Acted => {
  const known = map.machines[machine]
  if (known === undefined) return noMachine(map, machine)
  if (known.isDrained) return either.right(map)
  if (available(map).every((other) => other === machine))
    return either.left(`${machine} is the last machine with replicas: join another one first.`)
  return either.right(withMachine(map, machine, { ...known, isDrained: true }))
}

/**
 * A machine was silent for long, and its replicas are made anew elsewhere. Nothing changes if the others are too few
 * for all copies: a replica that may come back is worth more than none.
 */
export const lose = (map: ShardMap, machine: string): Acted => {
  const known = map.machines[machine]
  const others = available(map).filter((other) => other !== machine)
  if (known === undefined || !available(map).includes(machine) || others.length < map.copies) return either.right(map)
  return begunElsewhere(map, withMachine(map, machine, { ...known, isLost: true }), machine)
}

/**
 * A machine has not answered for some seconds, or answers again. No replica moves because of that. But a group that
 * lacks a replica does not wait for a silent machine if another one can take it.
 */
export const hear = (map: ShardMap, { machine, isSilent }: { readonly machine: string; readonly isSilent: boolean }): Acted => {
  const known = Object.hasOwn(map.machines, machine) ? map.machines[machine] : undefined
  if (known === undefined || (known.isSilent === true) === isSilent) return either.right(map)
  const next = { ...map, machines: { ...map.machines, [machine]: isSilent ? { ...known, isSilent } : notSilent(known) } }
  const replanned = aroundSilent(next)
  return either.right(replanned === next ? next : raised(map, replanned))
}

const notSilent = ({ isSilent: _, ...machine }: Machine): Machine => machine

/** The replica of the map on a machine is a new one. */
export const readmit = (map: ShardMap, { machine, incarnation }: { readonly machine: string; readonly incarnation: string }): Acted =>
  Object.hasOwn(map.machines, machine)
    ? either.right({ ...map, machines: { ...map.machines, [machine]: { ...map.machines[machine]!, mapReplica: incarnation } } })
    : noMachine(map, machine)

/** The map's group has forgotten the machine that had this name before. */
export const admit = (map: ShardMap, machine: string): Acted => {
  const { isNew, ...known } = map.machines[machine] ?? { isDrained: false }
  return either.right(isNew === true ? raised(map, { ...map, machines: { ...map.machines, [machine]: known } }) : map)
}

/** A machine that was lost answers again, and gets its part of the replicas. */
export const regain = (map: ShardMap, machine: string): Acted => {
  const { isLost, ...known } = map.machines[machine] ?? { isDrained: false }
  return either.right(isLost === true ? withMachine(map, machine, known) : map)
}

/** A machine leaves for good. Its replicas are made anew elsewhere, also if it is lost already. */
export const leave = (map: ShardMap, machine: string): Acted => {
  const drained = drain(map, machine)
  if (either.isLeft(drained)) return drained
  const { [machine]: _, ...machines } = drained.right.machines
  return begunElsewhere(map, { ...drained.right, machines }, machine)
}

/**
 * `next`, the map without a machine. A group that begins on this machine alone may never do so. It has no keys yet, and
 * another one replaces it.
 */
const begunElsewhere = (map: ShardMap, next: ShardMap, machine: string): Acted => {
  const isUnborn = ({ replicas, refounded }: ShardGroup): boolean => replicas[machine] === 'Founder' && refounded === undefined
  const again = map.groups
    .filter(isUnborn)
    .reduce<Acted>(
      (acted, { prefix }) => either.chain((others: ShardMap) => divide(others, prefix))(acted),
      either.right({ ...next, groups: next.groups.filter((group) => !isUnborn(group)) }),
    )
  return either.map((others: ShardMap) => raised(map, others))(again)
}

/** Moves a replica of a group, by default that of the machine with most of them. */
export const move = (
  map: ShardMap,
  { group: number, from, to }: { readonly group: number; readonly from?: string; readonly to: string },
): Acted => {
  const group = groupIn(map, number)
  if (group === undefined) return noGroup(map, number)
  if (map.machines[to] === undefined) return noMachine(map, to)
  if (map.machines[to].isDrained) return either.left(`${to} is drained, and gets no replicas: join it again first.`)
  if (group.wanted.includes(to)) return either.right(map)
  const left = from ?? byLoad(map, group.wanted)[0]!
  if (!group.wanted.includes(left)) return either.left(`Group ${number} is on ${group.wanted.join(', ')}, and not on ${left}.`)
  const wanted = [...group.wanted.filter((machine) => machine !== left), to].sort()
  return either.right(
    raised(map, withGroup(map, { ...group, wanted, preferredLeader: group.preferredLeader === left ? to : group.preferredLeader })),
  )
}

/** The keys with a prefix get a group of their own. The group that has them gives them away in a division. */
export const divide = (map: ShardMap, prefix: Key): Acted => {
  if (map.groups.some((one) => one.prefix === prefix)) return either.right(map)
  const inside = map.groups.find((one) => one.prefix.startsWith(prefix))
  if (inside !== undefined)
    return either.left(
      `There is a boundary ${JSON.stringify(inside.prefix)} inside ${JSON.stringify(prefix)} already: name the outer one first.`,
    )
  const parent = map.groups.filter((one) => prefix.startsWith(one.prefix)).sort((a, b) => b.prefix.length - a.prefix.length)[0]
  if (parent === undefined) return either.left('The map has not begun yet: try again when a leader has begun it.')
  const group = map.nextGroup
  const added: ShardGroup = {
    group,
    prefix,
    parent: parent.group,
    keys: 'Wanted',
    wanted: [],
    wantedAt: 0,
    preferredLeader: '',
    leader: null,
    replicas: {},
    toldAt: neverReported,
  }
  const next = spreadAnew({ ...map, nextGroup: group + 1, groups: [...map.groups, added] })
  const assigned = groupIn(next, group)!
  return either.right(withGroup(next, { ...assigned, replicas: { [assigned.preferredLeader]: 'Founder' } }))
}

/**
 * The distance between the last term of a group and the first one after its recovery. Former members would need 250,000
 * elections to get so far.
 */
export const termLeap = 2 ** 30

/** The leap of a command that names none. Every machine reduces the oldest logs itself, and must get the same map. */
const formerLeap = 1_000_000

/** The recovery of one group. */
export interface GroupRecovery {
  readonly group: number
  /** The machine whose replica is kept. Default: one that answers. */
  readonly from?: string
  /** Also if a majority of its machines answer, or if no replica is left. */
  readonly force?: boolean
}

/**
 * Bootstraps a group again that has lost its majority, with the log of one replica. All other replicas are made anew.
 */
export const recover = (map: ShardMap, recovery: GroupRecovery & { readonly leap?: number }): Acted => {
  const { group: number, from, force = false, leap = formerLeap } = recovery
  const group = groupIn(map, number)
  if (group === undefined) return noGroup(map, number)
  const voters = votersOf(group)
  const left = voters.filter((machine) => answers(map, machine))
  if (left.some((machine) => group.replicas[machine] === 'Founder' && machine === (from ?? machine))) return either.right(map)
  if (!force && 2 * left.length > voters.length)
    return either.left(
      `Group ${number} has its majority: ${left.join(', ')} answer. If their replicas are damaged or lost, name a whole one with --from, and add --force (\`force\`).`,
    )
  if (!force && group.copy !== undefined)
    return either.left(
      `The division of group ${number} has not ended, so the replica that is left may lack copied keys. Call the division off, or accept that with --force (\`force\`).`,
    )
  const founder = from ?? left[0] ?? preferring([...group.wanted, ...available(map)], silentIn(map))[0] ?? ''
  if (!answers(map, founder)) return either.left(`${founder} is no machine that answers: start it, or name another one.`)
  if (!force && !voters.includes(founder))
    return either.left(
      `The replicas of group ${number} are on ${voters.join(', ')}. Start one of them. With --force (\`force\`) the group begins on ${founder}, and its keys are lost.`,
    )
  const term = group.toldAt.term + leap
  const mayStay = available(map).includes(founder) && !group.wanted.includes(founder)
  const replaced = group.wanted.find((machine) => !answers(map, machine)) ?? group.wanted[0]
  const wanted = mayStay ? [...group.wanted.filter((machine) => machine !== replaced), founder].sort() : group.wanted
  const refounded: ShardGroup = {
    ...group,
    wanted,
    preferredLeader: wanted.includes(founder) ? founder : group.preferredLeader,
    leader: null,
    replicas: { [founder]: 'Founder' },
    toldAt: { term, index: 0 },
    refounded: { term, stale: [...new Set([...Object.keys(map.machines), ...voters])].filter((machine) => machine !== founder) },
  }
  const next = raised(map, aroundSilent(withGroup(map, refounded)))
  // A replica that was ready before is a stale one.
  return either.right(withGroup(next, { ...groupIn(next, number)!, wantedAt: next.epoch }))
}

const neverReported = { term: 0, index: 0 }

export const available = ({ machines }: ShardMap): ReadonlyArray<string> =>
  Object.keys(machines).filter((machine) => !machines[machine]!.isDrained && machines[machine]!.isLost !== true)

const silentIn = ({ machines }: ShardMap): ReadonlyArray<string> => Object.keys(machines).filter((id) => machines[id]!.isSilent === true)

const noGroup = ({ groups }: ShardMap, number: number): Acted =>
  either.left(`There is no group ${number}: it is one of ${groups.map((one) => one.group).join(', ')}.`)

const noMachine = (map: ShardMap, machine: string): Acted =>
  either.left(`There is no machine ${machine}: it is one of ${Object.keys(map.machines).join(', ')}.`)

/** The map after an action. Its groups record since when their machines are wanted. */
const raised = (map: ShardMap, next: ShardMap): ShardMap => {
  const epoch = map.epoch + 1
  const groups = next.groups.map((group) => {
    const former = groupIn(map, group.group)
    return { ...group, wantedAt: former?.wanted.join() === group.wanted.join() ? former.wantedAt : epoch }
  })
  return { ...next, epoch, groups }
}

const withMachine = (map: ShardMap, id: string, machine: Machine): ShardMap =>
  spreadAnew({ ...map, machines: { ...map.machines, [id]: machine } })

const spreadAnew = (map: ShardMap): ShardMap => {
  const placement = spread(
    map.groups.map(({ wanted }) => wanted),
    available(map),
    map.copies,
    silentIn(map),
  )
  const leaders = spreadLeaders(
    placement.map((on) => preferring(on, silentIn(map))),
    map.groups.map(({ preferredLeader }) => preferredLeader),
  )
  const groups = map.groups.map((group, i) => ({ ...group, wanted: placement[i]!, preferredLeader: leaders[i]! }))
  return raised(map, aroundSilent({ ...map, groups }))
}

/**
 * Gives the replicas that groups lack to machines that answer, in place of silent ones. The same map if there are none.
 */
const aroundSilent = (map: ShardMap): ShardMap => {
  const [fit, silent] = [available(map), silentIn(map)]
  const plan = (next: ShardMap, group: ShardGroup): ShardMap => {
    const { wanted, preferredLeader } = group
    const voters = votersOf(group).filter((machine) => fit.includes(machine))
    const from = wanted.find((machine) => silent.includes(machine) && !voters.includes(machine))
    if (from === undefined || voters.length >= wanted.length) return next
    const to = byLoad(
      next,
      fit.filter((machine) => !silent.includes(machine) && !wanted.includes(machine)),
    ).at(-1)
    if (to === undefined) return next
    const moved = {
      ...group,
      wanted: wanted.map((machine) => (machine === from ? to : machine)).sort(),
      preferredLeader: preferredLeader === from ? to : preferredLeader,
    }
    return plan(withGroup(next, moved), moved)
  }
  return map.groups.reduce(plan, map)
}

/** The busiest first. */
const byLoad = ({ groups }: ShardMap, machines: ReadonlyArray<string>): ReadonlyArray<string> => {
  const load = (machine: string): number => groups.filter(({ wanted }) => wanted.includes(machine)).length
  return [...machines].sort((a, b) => load(b) - load(a))
}
