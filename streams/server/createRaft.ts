import { identity } from 'rxjs'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { throughImmer } from '../loop/throughImmer.js'
import { isScanMachine } from '../stateMachine/scanDefinition.js'
import type { Codec } from '../wire/codec.js'
import { knownRaftOptions } from './optionNames.js'
import type { RaftOptions } from './options/options.js'
import { plainOwner } from './machine/plainOwner.js'
import type { Raft } from './contract/raftServer.js'
import type { IfScan, InputOf, ScanRaftOptions, ScanServer, ScanServerFactory, ScanTestWiring } from './scanRaft.js'
import { serverOf } from './serverOf.js'
import { withPlainVoter } from './machine/plainVoter.js'
import { inMemory, inMemoryOrOnDisk } from './options/stateLocation.js'
import { consoleOf } from './life/warnings.js'
import type { Wiring } from './contract/wiring.js'

export type { Raft } from './contract/raftServer.js'
export type { StopReason } from './life/stopReason.js'

/** The compiler shows this text as the result of `createRaft` if the commands are not bytes and there is no codec. */
type NeedsCodec = 'Commands that are no Uint8Array need the option codec, such as utf8 or json().'

/**
 * Makes a Raft server (§5). It opens and sends nothing before `start()`. Throws `InvalidOption` if an option cannot
 * work.
 *
 * @example
 * const network = memoryNetwork()
 * const cluster = ['n1', 'n2', 'n3']
 * const servers = cluster.map((id) => createRaft({ id, network: network.join(id), storage: memoryStorage(cluster), codec: utf8 }))
 * for (const server of servers) server.start()
 */
export function createRaft<C = Uint8Array, R = undefined, Input = C>(
  options: RaftOptions<C, R, Input> & { readonly codec: Codec<C, Input> },
): Raft<C, R, Input>
/**
 * Makes a Raft server (§5) whose commands are bytes. Commands of another type need the option `codec`.
 *
 * @example
 * createRaft({ id: 'n1', network, storage }).propose(Uint8Array.of(1, 2, 3))
 */
export function createRaft<C = Uint8Array, R = undefined>(
  options: RaftOptions<C, R> & { readonly codec?: undefined },
): [C] extends [Uint8Array] ? Raft<C, R> : Uint8Array extends C ? Raft<C, R> : NeedsCodec
/**
 * Makes a Raft server (§5) that replicates a `scanMachine`.
 *
 * @example
 * const sum = scanMachine((total: number, n: number) => total + n, 0)
 * createRaft({ id: 'n1', network, storage, stateMachine: sum }).value$.subscribe(console.log)
 */
export function createRaft<C, S, R, Input, E = never>(
  options: ScanRaftOptions<C, S, R, Input, E>,
): ScanServer<C, S, R, InputOf<C, Input>, E>
/**
 * Creates a Raft server (§5) from options that may or may not have a codec. `propose` checks each command at run time.
 */
export function createRaft<C = Uint8Array, R = undefined>(options: RaftOptions<C, R>): Raft<C, R>
/** Creates either kind of server. The compiler reports a wrong call by this signature, and names the option. */
export function createRaft<C, S, R, Input, E>(
  options: IfScan<S, ScanRaftOptions<C, S, R, Input, E>, RaftOptions<C, R, Input>>,
): IfScan<S, ScanServer<C, S, R, InputOf<C, Input>, E>, Raft<C, R, Input>>
export function createRaft<C, R>(options: RaftOptions<C, R> | AnyScanOptions<C, R>): Raft<C, R> | NeedsCodec {
  return createWiredRaft(knownRaftOptions(options), {})
}

/** Makes a server with parts that its caller adds, as `openRaft` does. A `scanMachine` adds its own parts to those. */
export const createWiredRaft = <C, R>(options: RaftOptions<C, R> | AnyScanOptions<C, R>, wiring: Wiring & ScanTestWiring): Raft<C, R> => {
  if (!hasScanMachine(options)) return createPlainServer(options, wiring)
  const { stateMachine }: { readonly stateMachine: object & Partial<ScanServerFactory> } = options
  if (stateMachine.createServer === undefined) throw new InvalidOption('stateMachine', 'must be made by scanMachine')
  return stateMachine.createServer<C, unknown, R>(options, wiring, createPlainServer)
}

type AnyScanOptions<C, R> = ScanRaftOptions<C, unknown, R, C, unknown>

const hasScanMachine = <C, R>(options: RaftOptions<C, R> | AnyScanOptions<C, R>): options is AnyScanOptions<C, R> =>
  isScanMachine(options.stateMachine)

/** Makes a server without a scan. If the wiring names no owner of the data, the options say who owns it. */
const createPlainServer = <C, R>(options: RaftOptions<C, R>, wiring: Wiring): Raft<C, R> =>
  serverOf(
    options,
    wiring.dataOwner === undefined ? withPlainVoter(wiring, plainOwner(options), wiring.warn ?? consoleOf(options.id)) : wiring,
    {
      locateState: inMemoryOrOnDisk,
      statesForUsers: options.step === undefined ? throughImmer : identity,
    },
  )

/** Makes the server of a store. A store keeps its state in memory, and passes its own `step`. */
export const createStoreRaft = <R>(options: RaftOptions<Uint8Array, R>, wiring: Wiring): Raft<Uint8Array, R> =>
  serverOf(options, wiring, { locateState: inMemory, statesForUsers: identity })
