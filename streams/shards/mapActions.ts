import * as either from '../../src/either.js'
import { divideProblem, joinProblem, knownNameProblem, moveProblem } from '../../src/shards/checks.js'
import { addressesIn, type NewMachine, type ShardMap } from '../../src/shards/map.js'
import type { StoreCommand } from '../../src/store/entry.js'
import { mapSlice } from './mapSlice.js'
import { prefixOf } from '../kv/prefix.js'

/* The actions of operators as commands of the map. Each is checked, and has no other fields than the map knows. */

/** Left: a sentence that says why it is not proposed. */
export type MapAction = (map: ShardMap) => either.Either<string, StoreCommand>

const unless = (problem: string | null, command: () => StoreCommand): ReturnType<MapAction> =>
  problem === null ? either.right(command()) : either.left(problem)

export const dividing =
  (given: string | Uint8Array): MapAction =>
  (map) =>
    either.chain((prefix: string) => unless(divideProblem(map, prefix), () => mapSlice.divided(prefix)))(prefixOf(given))

export const joining = (given: string | NewMachine): MapAction => {
  const machine = typeof given === 'string' ? { id: given } : { ...given }
  return (map) => unless(joinProblem(map, machine), () => mapSlice.joined({ id: machine.id, ...addressesIn(machine) }))
}

export const draining =
  (machine: string): MapAction =>
  (map) =>
    unless(knownNameProblem(map, machine), () => mapSlice.drained(machine))

export const leaving =
  (machine: string): MapAction =>
  (map) =>
    unless(knownNameProblem(map, machine), () => mapSlice.left(machine))

export const movingReplica = (given: Parameters<typeof moveProblem>[1]): MapAction => {
  const { group, from, to } = { ...given }
  const replica = { group, to, ...(from !== undefined && { from }) }
  return (map) => unless(moveProblem(map, replica), () => mapSlice.moved(replica))
}
