import * as t from 'io-ts'
import { json } from '../../../wire/codec.js'
import { emptyKv, kvFrom, KvRequest, type KvState, kvStep, SavedKv, savedKv } from '../kv/state.js'
import type { ServiceStateMachine, Stepped } from '../service/machine.js'
import { ok, refused } from '../service/messages.js'
import { noGroups, shardConfig, type ShardConfig, shardOf } from './config.js'

/*
 * A group of servers that has some of the shards. Everything that happens to them is an entry of its log:
 *
 *   Configure   the next configuration: from here on, shards that it gives to others are not served
 *   Install     a shard has arrived from the group before, with its keys and the memory of its clients: it is served
 *   Forget      the next group has installed a shard: it is deleted here
 *
 * A shard never waits for another one. So a dead group delays nothing but its own shards.
 */

/** The time of a shard at this group. If the shard comes back later, that is another stay. */
export interface Stay {
  readonly shard: number
  /** The configuration that gave the shard to this group. */
  readonly since: number
  /** Null until the shard has arrived. */
  readonly kv: KvState | null
  /** The configuration that gave the shard to another group, and the servers of that group. Null: the shard stays. */
  readonly next: { readonly num: number; readonly servers: ReadonlyArray<string> } | null
}

export interface GroupState {
  readonly config: ShardConfig
  /** The last group that each shard had; 0: none so far. A shard without a group stays there, and is not served. */
  readonly owners: ReadonlyArray<number>
  readonly stays: ReadonlyArray<Stay>
}

const Install = t.type({ op: t.literal('Install'), shard: t.number, num: t.number, kv: SavedKv })
const Forget = t.type({ op: t.literal('Forget'), shard: t.number, num: t.number })
export const GroupCommand = t.union([
  KvRequest,
  t.type({ op: t.literal('Configure'), config: shardConfig }),
  Install,
  Forget,
  /** The first entry of a leader. It changes nothing, but commits what former leaders have left (§5.4.2). */
  t.type({ op: t.literal('Lead') }),
])
export type GroupCommand = t.TypeOf<typeof GroupCommand>

type Step<Command> = (state: GroupState, command: Command) => Stepped<GroupState, string>

const done = ok('')

const withKv = (state: GroupState, changed: Stay, kv: KvState): GroupState => ({
  ...state,
  stays: state.stays.map((stay) => (stay === changed ? { ...stay, kv } : stay)),
})

const serve =
  (gid: number): Step<KvRequest> =>
  (state, request) => {
    const shard = shardOf(request.key)
    const stay = state.stays.find((one) => one.shard === shard && one.next === null)
    if (state.config.shards[shard] !== gid || stay === undefined || stay.kv === null) return [state, refused('ErrWrongGroup')]
    const [kv, reply] = kvStep(stay.kv, request)
    return [kv === stay.kv ? state : withKv(state, stay, kv), reply]
  }

/** The most stays. Beyond it a group takes no further configuration until other groups have come back. */
const maxStays = 1_000

const configure =
  (gid: number): Step<ShardConfig> =>
  (state, config) => {
    if (config.num !== state.config.num + 1) return [state, done]
    if (state.stays.length >= maxStays) return [state, refused('ErrWrongGroup')] // It comes again.
    const owners = config.shards.map((owner, shard) => (owner === 0 ? state.owners[shard]! : owner))
    const moves = (shard: number): boolean => owners[shard] !== state.owners[shard]
    const stays = state.stays.map((stay) =>
      stay.next === null && moves(stay.shard)
        ? { ...stay, next: { num: config.num, servers: config.groups[owners[stay.shard]!] ?? [] } }
        : stay,
    )
    const gained = owners.flatMap((owner, shard): ReadonlyArray<Stay> => {
      // A shard that no group had before is empty, so nothing has to arrive.
      const kv = state.owners[shard] === 0 ? emptyKv : null
      return owner === gid && moves(shard) ? [{ shard, since: config.num, kv, next: null }] : []
    })
    return [{ config, owners, stays: [...stays, ...gained] }, done]
  }

/** The group before sends a shard until this is answered with `OK`, so it may come twice. */
const install: Step<t.TypeOf<typeof Install>> = (state, { shard, num, kv }) => {
  if (state.config.num < num) return [state, refused('ErrWrongGroup')]
  const stay = state.stays.find((one) => one.shard === shard && one.since === num && one.kv === null)
  return [stay === undefined ? state : withKv(state, stay, kvFrom(kv)), done]
}

const forget: Step<t.TypeOf<typeof Forget>> = (state, { shard, num }) => [
  { ...state, stays: state.stays.filter((stay) => stay.shard !== shard || stay.next?.num !== num) },
  done,
]

/** What an entry of the log does to group `gid`. */
export const groupStep =
  (gid: number): Step<GroupCommand> =>
  (state, command) => {
    switch (command.op) {
      case 'Configure':
        return configure(gid)(state, command.config)
      case 'Install':
        return install(state, command)
      case 'Forget':
        return forget(state, command)
      case 'Lead':
        return [state, done]
      default:
        return serve(gid)(state, command)
    }
  }

/** A stay that is over. Its keys do not change any more. */
export type Departed = Stay & { readonly kv: KvState; readonly next: NonNullable<Stay['next']> }

/** The shards that are here and belong to other groups. */
export const departed = ({ stays }: GroupState): ReadonlyArray<Departed> =>
  stays.filter((stay): stay is Departed => stay.kv !== null && stay.next !== null)

/** What the next group has to do, and what this one does when that is done. */
export const installOf = ({ shard, kv, next }: Departed): GroupCommand => ({ op: 'Install', shard, num: next.num, kv: savedKv(kv) })
export const forgetOf = ({ shard, next }: Departed): GroupCommand => ({ op: 'Forget', shard, num: next.num })

type Saved = Omit<GroupState, 'stays'> & { readonly stays: ReadonlyArray<Omit<Stay, 'kv'> & { readonly kv: SavedKv | null }> }
const saved = json<Saved>()

export const groupMachine = (gid: number): ServiceStateMachine<GroupState, GroupCommand, string> => ({
  initial: { config: noGroups, owners: noGroups.shards, stays: [] },
  step: groupStep(gid),
  command: GroupCommand,
  codec: {
    encode: (state) => saved.encode({ ...state, stays: state.stays.map((stay) => ({ ...stay, kv: stay.kv && savedKv(stay.kv) })) }),
    decode: (bytes) => {
      const state = saved.decode(bytes)
      return { ...state, stays: state.stays.map((stay) => ({ ...stay, kv: stay.kv && kvFrom(stay.kv) })) }
    },
  },
})
