import type { SchedulerLike } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { MemoryNetwork } from '../../raft/network/memory/memoryNetwork.js'
import { createRaft, type Raft } from '../../raft/server/createRaft.js'
import type { Tuning } from '../../raft/server/options.js'
import type { Storage } from '../../raft/storage/storage.js'
import { utf8 } from '../../raft/wire/codec.js'
import type { Seen } from './happening.js'
import { seenNetwork } from './parts.js'
import type { Register } from './register.js'

/** A server while it plays, with what stays when it crashes. */
export interface Player {
  readonly id: NodeId
  readonly storage: Storage
  readonly emit: (seen: Seen) => void
  readonly register: Register
  /** Null while it is down. */
  running: Raft<string, string> | null
}

/** What the servers of a run have in common. */
export interface Stage {
  readonly tuning: Partial<Tuning>
  readonly snapshotEvery: number | null
  readonly network: MemoryNetwork
  readonly scheduler: SchedulerLike
}

/** Starts the server. `random` draws its election timeouts, after the number of its first message. */
export const start = (player: Player, { tuning, snapshotEvery, network, scheduler }: Stage, random: () => number): Raft<string, string> => {
  const { id, storage, emit, register } = player
  const raft = createRaft<string, string>({
    ...tuning,
    id,
    scheduler,
    storage,
    network: seenNetwork(network.join(id), emit),
    codec: utf8,
    stateMachine: register.stateMachine,
    random,
    ...(snapshotEvery !== null && { snapshots: { everyEntries: snapshotEvery, take: register.take } }),
  })
  player.running = raft
  raft.inspect$.subscribe((step) => emit({ _tag: 'Stepped', step }))
  raft.start()
  return raft
}

export const crash = (player: Player): void => {
  player.running?.kill()
  player.running = null
  player.emit({ _tag: 'Stopped' })
}
