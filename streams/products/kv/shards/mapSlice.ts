import { either } from 'fp-ts'
import { type Draft, original } from 'immer'
import * as t from 'io-ts'
import type { Key } from '../../../../src/products/service/key.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import { Incarnation, isNodeId } from '../../../../src/raft/ids.js'
import { Address } from '../../../../src/raft/state/address.js'
import {
  type Acted,
  admit,
  begin,
  divide,
  drain,
  hear,
  join,
  leave,
  lose,
  move,
  readmit,
  recover,
  regain,
} from '../../../../src/products/kv/shards/actions.js'
import {
  checkedSince,
  copiesProblem,
  divideProblem,
  joinProblem,
  knownNameProblem,
  mapVersion,
  moveProblem,
  withoutUnfitGroups,
} from '../../../../src/products/kv/shards/checks.js'
import { callOff } from '../../../../src/products/kv/shards/copy.js'
import { noMap, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type Report, reported } from '../../../../src/products/kv/shards/reports.js'
import type { State } from '../../../../src/values/state.js'
import { type Reducer, reducer } from '../../../../src/products/store/reduce/reducer.js'
import { slice } from '../../store/define/slice.js'

/** Only machines themselves give these two, so every log has valid ones. */
const name = t.refinement(t.string, (text): boolean => isNodeId(text), 'the name of a server')
const count = t.refinement(t.number, (n) => Number.isSafeInteger(n) && n > 0, 'a count')

const names = t.readonlyArray(name)
const newMachine = t.intersection([t.type({ id: t.string }), t.partial({ peerAddress: Address, clientAddress: Address })])

const aReport: t.Type<Report> = t.union([
  t.type({ _tag: t.literal('Ready'), group: t.number, machine: name, epoch: t.number }),
  t.type({
    _tag: t.literal('Settled'),
    group: t.number,
    leader: name,
    term: t.number,
    index: t.number,
    members: names,
    epoch: t.number,
  }),
  t.type({ _tag: t.literal('Discarded'), group: t.number, machine: name, term: t.number }),
  t.type({ _tag: t.literal('Given'), group: t.number }),
  t.type({ _tag: t.literal('Held'), group: t.number }),
  t.type({ _tag: t.literal('Copying'), group: t.number, keys: t.number, of: t.number }),
  t.type({ _tag: t.literal('Deleted'), group: t.number }),
  t.type({ _tag: t.literal('CalledOff'), group: t.number, reason: t.keyof({ Asked: 0, HoldExceeded: 0, DiskAlarm: 0, Recovered: 0 }) }),
  t.type({ _tag: t.literal('Users'), group: t.literal(rootGroup), edition: t.number, request: t.string }),
  t.type({ _tag: t.literal('UsersTaken'), group: t.number, edition: t.number }),
])

/**
 * A refused action throws its sentence. Then the map stays as it is, and the caller gets the sentence. `problemOf`
 * counts from `checkedSince` on: all servers must reduce an older log alike.
 */
const acting = <A>(
  codec: t.Type<A, unknown>,
  act: (map: ShardMap, payload: A) => Acted,
  problemOf: (map: ShardMap, payload: A) => string | null = () => null,
): Reducer<Draft<ShardMap>, A> =>
  reducer<A, [payload: A], Draft<ShardMap>>(codec, (draft, payload, { version }) => {
    const map = original(draft) as ShardMap
    const problem = version >= checkedSince ? problemOf(map, payload) : null
    const acted = problem === null ? act(map, payload) : either.left(problem)
    if (either.isLeft(acted)) throw new Error(acted.left)
    return acted.right as Draft<ShardMap>
  })

/** A command that waits until all machines know it. */
const recent = <A>(command: Reducer<Draft<ShardMap>, A>): Reducer<Draft<ShardMap>, A> => ({ ...command, since: mapVersion })

/** The map as a part of a replicated state. Its commands are the actions of operators, and the reports of machines. */
export const mapSlice = slice({
  name: 'shards',
  initial: noMap,
  reducers: {
    begun: acting(t.type({ machines: names, copies: count }), begin),
    joined: acting(newMachine, join, joinProblem),
    left: acting(t.string, leave, knownNameProblem),
    drained: acting(t.string, drain, knownNameProblem),
    /** `left` or `drained`, unless groups would have fewer replicas. */
    retired: recent(
      acting(
        t.type({ machine: t.string, leaves: t.boolean }),
        (map, { machine, leaves }) => (leaves ? leave : drain)(map, machine),
        (map, { machine }) => knownNameProblem(map, machine) ?? copiesProblem(map, machine),
      ),
    ),
    heard: recent(acting(t.type({ machine: name, isSilent: t.boolean }), hear)),
    readmitted: recent(
      acting(t.type({ machine: name, incarnation: t.refinement(t.string, (text): boolean => Incarnation.is(text)) }), readmit),
    ),
    recovered: recent(
      acting(t.intersection([t.type({ group: t.number }), t.partial({ from: name, force: t.boolean, leap: count })]), recover),
    ),
    admitted: acting(t.string, admit),
    lost: acting(t.string, lose),
    regained: acting(t.string, regain),
    moved: acting(t.intersection([t.type({ group: t.number, to: t.string }), t.partial({ from: t.string })]), move, moveProblem),
    divided: acting(t.string, (map, prefix) => divide(map, prefix as Key), divideProblem),
    calledOff: recent(acting(t.string, callOff)),
    /** Changes nothing. A machine whose map has it has all before it. */
    seen: acting(t.void, (map) => either.right(map)),
    reported: acting(t.intersection([aReport, t.partial({ by: t.type({ group: t.number, machine: name }) })]), (map, report) =>
      either.right(reported(map, report)),
    ),
  },
})

/** The options of the store that has the map. */
export const mapStore = {
  slices: { shards: mapSlice },
  version: mapVersion,
  // Machines read the configuration's version as the promise that all of them know it, also absent learners.
  holdsVersion: false,
  migrations: { [checkedSince]: (state: State): State => ({ shards: withoutUnfitGroups(state['shards'] as ShardMap) }) },
}
