import * as t from 'io-ts'
import { json } from '../../../wire/codec.js'
import type { Persister } from '../persister.js'
import type { PeerEnd } from '../requestResponse.js'
import type { ServiceStateMachine, Stepped } from '../service/machine.js'
import { ok } from '../service/messages.js'
import { type KvServerOptions, type LabKvServer, Rsm, serverOptions } from '../service/rsm.js'
import { remember, type Sessions, Stamp, wasDone } from '../service/sessions.js'
import { Groups, joined, left, moved, noGroups, type ShardConfig } from './config.js'

const CtrlerCommand = t.intersection([
  t.union([
    t.type({ op: t.literal('Join'), groups: Groups }),
    t.type({ op: t.literal('Leave'), gids: t.readonlyArray(t.number) }),
    t.type({ op: t.literal('Move'), shard: t.number, gid: t.number }),
    t.type({ op: t.literal('Query'), num: t.number }),
  ]),
  Stamp,
])
export type CtrlerCommand = t.TypeOf<typeof CtrlerCommand>

export interface CtrlerState {
  /** All configurations; each one stands at its number. */
  readonly configs: ReadonlyArray<ShardConfig>
  readonly sessions: Sessions
}

const changed = (config: ShardConfig, change: Exclude<CtrlerCommand, { readonly op: 'Query' }>): ShardConfig => {
  switch (change.op) {
    case 'Join':
      return joined(config, change.groups)
    case 'Leave':
      return left(config, change.gids)
    case 'Move':
      return moved(config, change.shard, change.gid)
  }
}

/** Answers a change with the newest configuration, and `Query` with the one that was asked for, or else the newest. */
export const ctrlerStep = (state: CtrlerState, command: CtrlerCommand): Stepped<CtrlerState, ShardConfig> => {
  const { configs, sessions } = state
  const newest = configs.at(-1)!
  if (command.op === 'Query') return [state, ok(configs[command.num] ?? newest)]
  if (wasDone(sessions, command)) return [state, ok(newest)]
  const next = changed(newest, command)
  return [{ configs: [...configs, next], sessions: remember(sessions, command) }, ok(next)]
}

interface Saved {
  readonly configs: ReadonlyArray<ShardConfig>
  readonly sessions: ReadonlyArray<readonly [number, number]>
}
const saved = json<Saved>()

export const ctrlerMachine: ServiceStateMachine<CtrlerState, CtrlerCommand, ShardConfig> = {
  initial: { configs: [noGroups], sessions: new Map() },
  step: ctrlerStep,
  command: CtrlerCommand,
  codec: {
    encode: ({ configs, sessions }) => saved.encode({ configs, sessions: [...sessions] }),
    decode: (bytes) => {
      const { configs, sessions } = saved.decode(bytes)
      return { configs, sessions: new Map(sessions) }
    },
  },
}

/** The log is mostly queries, which a snapshot forgets. */
const maxRaftStateBytes = 65_536

/**
 * Starts server `me` of a shard controller among `peers`. It keeps every configuration for ever. Throws
 * `InvalidOption`.
 *
 * @example
 * const network = labNetwork({ servers: 3, scheduler, random })
 * for (const me of [0, 1, 2]) {
 *   const server = startShardCtrler(network.ends(me), me, memoryPersister(), { scheduler, random })
 *   network.serve(me, (request) => server.receive(request))
 * }
 */
export const startShardCtrler = (
  peers: ReadonlyArray<PeerEnd>,
  me: number,
  persister: Persister,
  options: KvServerOptions = {},
): LabKvServer => new Rsm(ctrlerMachine, { peers, me, persister, maxRaftStateBytes }, serverOptions(options))
