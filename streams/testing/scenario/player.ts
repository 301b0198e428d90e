import type { SchedulerLike } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { WaitOptions } from '../../base/abort.js'
import type { MemoryNetwork } from '../../network/memory/memoryNetwork.js'
import type { Raft } from '../../server/createRaft.js'
import type { RaftOptions, Tuning } from '../../server/options/options.js'
import type { Storage } from '../../storage/storage.js'
import type { Seen } from './happening.js'
import { seenNetwork } from './parts.js'
import { arrivingIn, noProcess, type ServerProcess } from './serverProcess.js'

/** The options of a server that do not depend on its program. */
export type ServerParts = Pick<RaftOptions, keyof Tuning | 'id' | 'scheduler' | 'storage' | 'network' | 'random'>

/** What runs on a server: its state machine, and what the letters of its clients mean. */
export interface Program {
  /** Makes the server for one run, up to a crash. */
  createServer(parts: ServerParts, snapshotEvery: number | null): Raft<unknown>
  commandOf(sign: string): unknown
  /** The options with which a client proposes a command. */
  optionsOf?(command: unknown): WaitOptions & { readonly idempotencyKey: string | undefined }
  /** A function that reads the present state. Throws if there is none. */
  reader(): () => unknown
  /** A client got this result. */
  answered(result: unknown): void
  /** A value of an input of the test has come. */
  hear?(row: string, sign: string): void
  /** The server is about to crash. */
  crash?(): void
}

/** A server while it plays, with what stays when it crashes. */
export interface Player {
  readonly id: NodeId
  readonly storage: Storage
  readonly emit: (seen: Seen) => void
  readonly program: Program
  /** The process of the running server, in a test that has processes. */
  serverProcess?: ServerProcess
  /** Null while it is down. */
  running: Raft<unknown> | null
}

/** What the servers of a run have in common. */
export interface Stage {
  readonly tuning: Partial<Tuning>
  readonly snapshotEvery: number | null
  readonly network: MemoryNetwork
  readonly scheduler: SchedulerLike
}

/** Starts the server. `random` draws its election timeouts, after the number of its first message. */
export const start = (player: Player, { tuning, snapshotEvery, network, scheduler }: Stage, random: () => number): Raft<unknown> => {
  const { id, storage, emit, program, serverProcess = noProcess } = player
  const raft = program.createServer(
    { ...tuning, id, scheduler, storage, network: arrivingIn(serverProcess, seenNetwork(network.join(id), emit)), random },
    snapshotEvery,
  )
  player.running = raft
  raft.inspect$.subscribe((step) => emit({ _tag: 'Stepped', step }))
  raft.start()
  return raft
}

export const crash = (player: Player): void => {
  player.program.crash?.()
  player.running?.kill()
  player.running = null
  player.serverProcess?.end()
  player.serverProcess = noProcess
  player.emit({ _tag: 'Stopped' })
}
