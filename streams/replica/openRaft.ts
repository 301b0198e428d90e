import { whole } from '../../src/options/checks.js'
import { known, withDefaults } from '../../src/options/given.js'
import { createWiredRaft, type Raft } from '../server/createRaft.js'
import { whenReplayed } from '../server/life/replayed.js'
import { linger } from '../server/lead/lingering.js'
import { type RaftOptions, type Tuning, tuningIn } from '../server/options/options.js'
import { reporting } from '../server/members/reports.js'
import type { IfScan, InputOf, ScanRaftOptions, ScanServer } from '../server/scanRaft.js'
import { takingOver } from '../server/lead/takeOver.js'
import { isScanMachine } from '../stateMachine/scanDefinition.js'
import type { Codec } from '../wire/codec.js'
import { oldSpaceHere } from '../base/heapLimit.js'
import { raftAnswers } from './admin/raftAnswers.js'
import { raftContents } from './backup/contents.js'
import { othersIn, type Own, ownNames, replicaNames, type ReplicaOptions } from './options.js'
import { overloadAt } from './overload.js'
import { opening, openReplica, type Replica } from './replica.js'
import type { Platform } from './diskAndPort.js'
import { createResources } from './resources.js'
import { without } from '../../src/options/names.js'
import { checkSnapshots, raftNames, serverAdvice } from '../server/optionNames.js'

/** The options that `openRaft` adds to the options of its server. */
export type OpenRaftOptions = ReplicaOptions & {
  /**
   * The longest time that a proposal or `readValue` waits while no leader is known. Then the call fails as
   * `NotLeader`. Default: ten seconds, or four times `electionTimeoutMs.max` if that is longer.
   */
  readonly leaderWaitMs?: number | undefined
}

/**
 * Opens a replica of a `scanMachine` on this machine, as `openStore` does. Followers forward proposals.
 *
 * @example
 * import { scanMachine } from 'rxraft'
 *
 * const sum = scanMachine((total: number, n: number) => total + n, 0)
 * const server = await openRaft({ id: 'n1', peers: 'local', data: './data', stateMachine: sum })
 * console.log(await server.propose(1).result())
 */
export function openRaft<C, S, R, Input, E = never>(
  options: OpenRaftOptions & Omit<ScanRaftOptions<C, S, R, Input, E>, Own>,
): Promise<ScanServer<C, S, R, InputOf<C, Input>, E> & Replica>
/**
 * Opens a Raft server with your own state machine on this machine, with a disk and TCP. It resolves without waiting for
 * a leader, and proposals wait for one. Followers forward proposals, unless `forwardProposals` is false.
 *
 * @example
 * import { utf8 } from 'rxraft'
 *
 * const server = await openRaft({ id: 'n1', peers: 'local', data: './data', codec: utf8 })
 * server.changes().subscribe((change) => console.log(change))
 */
export function openRaft<C = Uint8Array, R = undefined, Input = C>(
  options: OpenRaftOptions & Omit<RaftOptions<C, R, Input>, Own> & { readonly codec: Codec<C, Input> },
): Promise<Raft<C, R, Input> & Replica>
/** Opens a Raft server from options that may or may not have a codec. */
// TypeScript 5 reports a wrong call against every signature if there are fewer than four. This one makes four.
export function openRaft<C = Uint8Array, R = undefined, Input = C>(
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- see above
  options: OpenRaftOptions & Omit<RaftOptions<C, R, Input>, Own>,
): Promise<Raft<C, R, Input> & Replica>
/** Opens either kind of replica. The compiler reports a wrong call by this signature, and names the option. */
export function openRaft<C, S, R, Input, E>(
  options: OpenRaftOptions & IfScan<S, Omit<ScanRaftOptions<C, S, R, Input, E>, Own>, Omit<RaftOptions<C, R, Input>, Own>>,
): Promise<IfScan<S, ScanServer<C, S, R, InputOf<C, Input>, E>, Raft<C, R, Input>> & Replica>
export function openRaft(options: OpenRaftOptions & Partial<Tuning>): Promise<unknown> {
  return opening(() => openRaftOn({}, knownOpenRaftOptions(options)))
}

/** Opens a replica as `openRaft` does, but on a given platform, such as a simulated one. */
export const openRaftOn = async (platform: Platform, given: OpenRaftOptions & Partial<Tuning>): Promise<Raft & Replica> => {
  const resources = createResources(platform, given)
  const options = raftOptionsIn(given)
  const handOver = { reporting: reporting(), takeOver: takingOver }
  const overload = overloadAt(resources)
  const server: Raft = createWiredRaft(
    { ...options, id: resources.id, network: resources.network, storage: resources.storage },
    { ...resources.wiring, handOver, linger, queueWatch: overload, heapBytes: oldSpaceHere() },
  )
  return openReplica(resources, {
    server,
    internals: null,
    raft: server,
    parts: [overload],
    replayed$: hasScanMachine(given) ? whenReplayed(resources.wiring.state$) : undefined,
    readIndex: () => server.readIndex().progress$,
    contents: raftContents(server, given.scheduler),
    answers: raftAnswers,
  })
}

/** The options are not checked yet, so they may be null or undefined. */
const hasScanMachine = (given: unknown): boolean => isScanMachine((given as Partial<RaftOptions> | null | undefined)?.stateMachine)

/** Returns the options of the server itself, with the defaults in which `openRaft` differs from `createRaft`. */
const raftOptionsIn = (given: OpenRaftOptions & Partial<Tuning>): Partial<Tuning> & { readonly leaderWaitMs: number } => {
  const { leaderWaitMs = Math.max(10_000, 4 * tuningIn(given).electionTimeoutMs.max) } = given
  whole(0)('leaderWaitMs', leaderWaitMs)
  return {
    oneWayCommits: true,
    ...withDefaults({ forwardProposals: true, fastReads: true, tolerateSlowness: true }, othersIn(given)),
    leaderWaitMs,
  }
}

/** Returns the options of `openRaft`. Throws `InvalidOption` for an unknown name. */
const knownOpenRaftOptions = <O extends object>(given: O): O => {
  const names = [...replicaNames, 'scheduler', 'leaderWaitMs', ...without(raftNames(), ownNames)] as const
  const archive = 'only openStore saves an archive, so save this server with backup()'
  const wording = { advice: { ...serverAdvice, archive } }
  const options = hasScanMachine(given)
    ? known(given as OpenRaftOptions & Omit<ScanRaftOptions<never, unknown>, Own>, [...names, 'idempotencyKeys'], wording)
    : known(given as OpenRaftOptions & Omit<RaftOptions, Own>, names, wording)
  checkSnapshots(options.stateMachine, options.snapshots)
  return options as O
}
