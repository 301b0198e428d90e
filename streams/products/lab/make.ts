import type { Observer } from 'rxjs'
import { type NodeId, nodeId } from '../../../src/raft/ids.js'
import { figure2Settings } from '../../../src/raft/settings.js'
import { restart } from '../../../src/raft/state/server.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { applied } from '../../sinks/applied.js'
import { electionTimer } from '../../sinks/electionTimer.js'
import { flush } from '../../sinks/flush.js'
import { heartbeat } from '../../sinks/heartbeat.js'
import type { ApplyMsg } from './applyMsg.js'
import { LabServer } from './labServer.js'
import { type LabOptions, resolvedLab } from './options.js'
import type { Persister } from './persister.js'
import { type PeerEnd, RequestResponse } from './requestResponse.js'
import type { Rf } from './rf.js'
import { LabStore } from './store.js'

export type { LabOptions } from './options.js'

/**
 * Makes a Raft server among `peers`; it is number `me`, and its own end is never called. It runs at once, with the
 * state in `persister`. Throws `InvalidOption` or `UnreadableRaftState`.
 *
 * Without a no-op at the start of a term, so that the first command gets index 1; see
 * docs/inside/lab.md in the repository for what else differs from `createRaft`.
 *
 * @example
 * const network = labNetwork({ servers: 3, scheduler, random })
 * const servers = [0, 1, 2].map((me) => {
 *   const rf = make(network.ends(me), me, memoryPersister(), { next: console.log }, { scheduler, random })
 *   network.serve(me, (request) => rf.receive(request))
 *   return rf
 * })
 */
export const make = <C = unknown>(
  peers: ReadonlyArray<PeerEnd>,
  me: number,
  persister: Persister,
  applyCh: Partial<Observer<ApplyMsg<C>>>,
  options: LabOptions<C> = {},
): Rf<C> => {
  const { scheduler, random, codec, step, heartbeatMs, electionTimeoutMs, commitNoticeMs } = resolvedLab(options)
  if (peers[me] === undefined) throw new InvalidOption('me', `must be the place of one of the ${peers.length} peers, not ${me}`)

  const ids = peers.map((_, position) => idOf(position))
  const rpc = new RequestResponse(ids[me]!, ids, peers)
  const store = new LabStore(ids, persister)
  const machine = applied<C, undefined>({
    stateMachine: null, // `applyCh` carries the commands. The state machine answers no proposer.
    decode: (command) => codec.decode(command),
    scheduler,
    maxAppliesPerTurn,
    readSnapshot: (ref, size) => store.snapshots.read(ref, 0, size),
  })
  const sinks = [
    electionTimer({ timeoutMs: electionTimeoutMs, random, scheduler }),
    heartbeat({ heartbeatMs, scheduler }),
    flush({ commitNoticeMs, scheduler }),
    machine.sink,
  ]
  return new LabServer({
    initial: restart(ids[me]!, settings, store.recover()),
    rpc,
    store,
    machine,
    sinks,
    scheduler,
    step,
    codec,
    applyCh,
  })
}

/** A snapshot is sent whole, as in the lab. */
const settings = { ...figure2Settings, leaderNoop: false, maxSnapshotChunkBytes: Number.MAX_SAFE_INTEGER }
const maxAppliesPerTurn = 4_096

/** The internal name of the peer at `position`. The lab knows its servers only by number. */
const idOf = (position: number): NodeId => nodeId(`s${position}`)
