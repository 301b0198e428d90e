import type { Persister } from '../persister.js'
import type { PeerEnd } from '../requestResponse.js'
import { type KvServerOptions, type LabKvServer, Rsm, serverOptions } from '../service/rsm.js'
import { kvMachine } from './state.js'

/**
 * Starts server `me` of a key/value service among `peers`, over a Raft. Reads and writes go through the log, so they
 * are linearizable, and a write that a clerk repeats happens once. When the persisted state reaches
 * `maxRaftStateBytes`, a snapshot replaces the log; null: never. Throws `InvalidOption`.
 *
 * @example
 * const network = labNetwork({ servers: 3, scheduler, random })
 * for (const me of [0, 1, 2]) {
 *   const server = startKvServer(network.ends(me), me, memoryPersister(), 1_000, { scheduler, random })
 *   network.serve(me, (request) => server.receive(request))
 * }
 */
export const startKvServer = (
  peers: ReadonlyArray<PeerEnd>,
  me: number,
  persister: Persister,
  maxRaftStateBytes: number | null,
  options: KvServerOptions = {},
): LabKvServer => new Rsm(kvMachine, { peers, me, persister, maxRaftStateBytes }, serverOptions(options))
