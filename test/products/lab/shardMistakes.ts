import type { Subject } from '../../../cli/lab/subject.js'
import { emptyKv, kvStep } from '../../../streams/products/lab/kv/state.js'
import { refused } from '../../../streams/products/lab/service/messages.js'
import { Rsm } from '../../../streams/products/lab/service/rsm.js'
import { joined, left, type ShardConfig, shardOf } from '../../../streams/products/lab/shards/config.js'
import { ctrlerMachine } from '../../../streams/products/lab/shards/ctrler.js'
import { groupMachine, type GroupState, type groupStep } from '../../../streams/products/lab/shards/group.js'
import { startShardKvWith } from '../../../streams/products/lab/shards/shardKv.js'

/* Typical mistakes of students, each as a change of the correct steps. */

type Step = ReturnType<typeof groupStep>
type Start = Subject['startShardKv']

const wrongGroup = (change: (right: Step, gid: number) => Step): Start =>
  startShardKvWith((gid) => {
    const machine = groupMachine(gid)
    return { ...machine, step: change(machine.step, gid) }
  })

const isWrite = (op: string): boolean => op === 'Put' || op === 'Append'

/** It serves a shard for as long as it has the keys, whatever the configuration says. */
export const servesWhatItGaveUp = wrongGroup((right) => (state, command) => {
  const stepped = right(state, command)
  if (!('key' in command) || stepped[1].err !== 'ErrWrongGroup') return stepped
  const stay = state.stays.find(({ shard, kv }) => shard === shardOf(command.key) && kv !== null)
  if (stay === undefined) return stepped
  const [kv, reply] = kvStep(stay.kv!, command)
  return [{ ...state, stays: state.stays.map((one) => (one === stay ? { ...stay, kv } : one)) }, reply]
})

/** It answers for every key, from what it has. */
export const refusesNothing = wrongGroup((right) => (state, command) => {
  const stepped = right(state, command)
  return 'key' in command && !isWrite(command.op) && stepped[1].err === 'ErrWrongGroup' ? [state, refused('ErrNoKey')] : stepped
})

/** It hands over the keys, and not the memory of clients. */
export const losesTheMemoryOfClients = wrongGroup(
  (right) => (state, command) => right(state, command.op === 'Install' ? { ...command, kv: { ...command.kv, sessions: [] } } : command),
)

/** It hands over the memory of clients, and not the keys. */
export const losesTheKeys = wrongGroup(
  (right) => (state, command) => right(state, command.op === 'Install' ? { ...command, kv: { ...command.kv, values: [] } } : command),
)

/** It keeps every shard that it ever had, where no step finds it any more. */
export const deletesNothing = wrongGroup((right) => (state, command) => {
  const [next, reply] = right(state, command)
  if (command.op !== 'Forget') return [next, reply]
  const given = state.stays.filter((stay) => !next.stays.includes(stay))
  return [{ ...next, stays: [...next.stays, ...given.map((stay) => ({ ...stay, shard: stay.shard + 100, next: null }))] }, reply]
})

/** It serves nothing until all shards of a configuration have arrived. */
export const waitsForAll = wrongGroup((right) => (state, command) => {
  const waits = ({ stays }: GroupState): boolean => stays.some(({ kv }) => kv === null)
  return 'key' in command && waits(state) ? [state, refused('ErrWrongGroup')] : right(state, command)
})

/** A new group begins with nothing, also where another one had the shard before. */
export const fetchesNothing = wrongGroup((right) => (state, command) => {
  const [next, reply] = right(state, command)
  return [next === state ? state : { ...next, stays: next.stays.map((stay) => ({ ...stay, kv: stay.kv ?? emptyKv })) }, reply]
})

/** The same configuration with other numbers for the groups, and so with another order of them. */
const renamed = ({ num, shards, groups }: ShardConfig): ShardConfig => ({
  num,
  shards: shards.map((gid) => (gid === 0 ? 0 : 9_999 - gid)),
  groups: Object.fromEntries(Object.entries(groups).map(([gid, names]) => [9_999 - Number(gid), names])),
})

/** It goes through the groups in the order of a map, which is another one on each server, as in Go. */
export const followsTheOrderOfAMap: Subject['startShardCtrler'] = (peers, me, persister, options) => {
  const step: typeof ctrlerMachine.step = (state, command) => {
    const [next, reply] = ctrlerMachine.step(state, command)
    const before = state.configs.at(-1)!
    if (me === 0 || next === state || (command.op !== 'Join' && command.op !== 'Leave')) return [next, reply]
    const config = renamed(
      command.op === 'Join'
        ? joined(renamed(before), renamed({ ...before, groups: command.groups }).groups)
        : left(
            renamed(before),
            command.gids.map((gid) => 9_999 - gid),
          ),
    )
    return [
      { ...next, configs: [...state.configs, config] },
      { err: 'OK', value: config },
    ]
  }
  return new Rsm({ ...ctrlerMachine, step }, { peers, me, persister, maxRaftStateBytes: null }, options)
}
