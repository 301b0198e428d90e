import { either } from 'fp-ts'
import { isIncarnation } from '../../../../src/raft/ids.js'
import { type GroupRecovery, termLeap } from '../../../../src/products/kv/shards/actions.js'
import {
  copiesProblem,
  divideProblem,
  groupProblem,
  joinProblem,
  knownNameProblem,
  mapVersion,
  moveProblem,
  nameProblem,
  prefixProblem,
} from '../../../../src/products/kv/shards/checks.js'
import { addressesIn, type NewMachine, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { calledOff, divided, emptied, type Goal, joined, moved, recovered } from '../../../../src/products/kv/shards/waits.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { mapSlice } from './mapSlice.js'
import { prefixOf } from '../prefix.js'

/* The actions of operators as commands of the map. Each is checked, and has no other fields than the map knows. */

/** The command of an action, and the state in which it is done. */
export interface Plan {
  readonly command: StoreCommand
  readonly goal: Goal
}

/** `version` is that of the map. Left: a sentence that says why it is not proposed. */
export type MapAction = (map: ShardMap, version: number) => either.Either<string, Plan>

const unless = (problem: string | null, command: () => StoreCommand, goal: Goal): ReturnType<MapAction> =>
  problem === null ? either.right({ command: command(), goal }) : either.left(problem)

export const dividing =
  (given: string | Uint8Array): MapAction =>
  (map) =>
    either.chain((prefix: string) => unless(divideProblem(map, prefix), () => mapSlice.divided(prefix), divided(prefix)))(prefixOf(given))

export const callingOff =
  (given: string | Uint8Array): MapAction =>
  () =>
    either.chain((prefix: string) => unless(prefixProblem(prefix), () => mapSlice.calledOff(prefix), calledOff(prefix)))(prefixOf(given))

export const joining = (given: string | NewMachine): MapAction => {
  const machine = typeof given === 'string' ? { id: given } : { ...given }
  return (map) => unless(joinProblem(map, machine), () => mapSlice.joined({ id: machine.id, ...addressesIn(machine) }), joined(machine.id))
}

/** Drains a machine, or lets it leave. A map of an older version cannot count the replicas, so this machine does. */
export const retiring =
  (machine: string, { leaves, force }: { readonly leaves: boolean; readonly force: boolean }): MapAction =>
  (map, version) => {
    const isChecked = !force && version >= mapVersion
    const problem = knownNameProblem(map, machine) ?? (force || isChecked ? null : copiesProblem(map, machine))
    const command = () => (isChecked ? mapSlice.retired({ machine, leaves }) : leaves ? mapSlice.left(machine) : mapSlice.drained(machine))
    // A machine that has left may be removed from the map's group before it learns that.
    const goal: Goal = (progress) => emptied(machine)(leaves ? { ...progress, voters: [] } : progress)
    const isLeaving = leaves && !Object.hasOwn(map.machines, machine) && map.groups.some(({ replicas }) => Object.hasOwn(replicas, machine))
    return unless(problem, isLeaving ? mapSlice.seen : command, goal)
  }

export const movingReplica = (given: Parameters<typeof moveProblem>[1]): MapAction => {
  const { group, from, to } = { ...given }
  const replica = { group, to, ...(from !== undefined && { from }) }
  return (map) => unless(moveProblem(map, replica), () => mapSlice.moved(replica), moved(group, to))
}

export const recovering = (given: Omit<GroupRecovery, 'force'>, force: boolean): MapAction => {
  const { group, from } = { ...given }
  const problem = groupProblem(group) ?? (from === undefined ? null : nameProblem(from))
  return () =>
    unless(problem, () => mapSlice.recovered({ group, force, leap: termLeap, ...(from !== undefined && { from }) }), recovered(group))
}

export const readmitting =
  (machine: string, incarnation: string): MapAction =>
  () => {
    const problem = nameProblem(machine) ?? (isIncarnation(incarnation) ? null : 'An incarnation has 32 hexadecimal digits.')
    return unless(
      problem,
      () => mapSlice.readmitted({ machine, incarnation }),
      () => either.right([]),
    )
  }
