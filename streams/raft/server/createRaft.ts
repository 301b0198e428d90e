import { identity, type Observable } from 'rxjs'
import { escapeMark } from '../../../src/raft/annotated.js'
import { frozen } from '../../../src/raft/immerStep.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import { maxFirstMessage } from '../../../src/raft/ids.js'
import { type Settings, settingsOf } from '../../../src/raft/settings.js'
import { type Recovered, restart } from '../../../src/raft/state/server.js'
import { raft } from '../loop/raft.js'
import type { Inspection } from '../loop/run.js'
import { type Beside, bothBeside } from '../loop/sources.js'
import { type States, throughImmer } from '../loop/throughImmer.js'
import { isScanMachine } from '../scan/definition.js'
import type { InputOf, ScanRaft, ScanRaftOptions, ScanServerFactory } from '../scan/scanServer.js'
import { applied, type AppliedSink } from '../sinks/applied.js'
import { electionTimer } from '../sinks/electionTimer.js'
import { flush } from '../sinks/flush.js'
import { heartbeat } from '../sinks/heartbeat.js'
import { lastRuns } from '../sinks/lastRuns.js'
import { membership } from '../sinks/membership.js'
import { proposals, type ProposalsOptions } from '../sinks/proposals.js'
import { reads } from '../sinks/reads.js'
import { snapshotPolicy } from '../sinks/snapshotPolicy.js'
import { transfers } from '../sinks/transfer.js'
import { bytes, type Codec, commandBytes } from '../wire/codec.js'
import { asking } from './asking.js'
import { Asks, type AsksOptions } from './asks.js'
import { closing, closingCondition } from './closing.js'
import { type HandOverContext, type ServerHooks, warnOf } from './hooks.js'
import { watchHungMachine } from './hungMachine.js'
import { Lifecycle, type LoopStorage } from './lifecycle.js'
import { Observed } from './observed.js'
import { byteArray, record } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { givenAway } from '../../base/givenAway.js'
import { clockOf, defaultClock } from '../../base/time/defaultClock.js'
import { leasing } from './leasing.js'
import { checkedId, checkNames, checkParts, type RaftOptions, tuned, type Tuning } from './options.js'
import type { Raft } from './raftServer.js'
import { Removal } from './removal.js'
import { inMemory, inMemoryOrOnDisk, type Locate } from './stateLocation.js'
import { views } from './views.js'

export type { Raft } from './raftServer.js'
export type { StopReason } from './stopReason.js'

/** @internal What a store adds to its server. Its leader runs reducers before it proposes. */
export interface StoreHooks extends Pick<Settings, 'holdsVersion'>, Pick<ServerHooks, 'isPatient'> {
  readonly beside?: Beside
  readonly isStore?: boolean
}

/** What `createRaft` is to the compiler if its commands are no bytes, and it has no codec. */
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
export function createRaft<C, S, R, Input, E = never>(options: ScanRaftOptions<C, S, R, Input, E>): ScanRaft<C, S, R, InputOf<C, Input>, E>
/**
 * Creates a Raft server (§5) from options that may or may not have a codec. `propose` checks each command at run time.
 */
export function createRaft<C = Uint8Array, R = undefined>(options: RaftOptions<C, R>): Raft<C, R>
export function createRaft<C, R>(options: RaftOptions<C, R> | AnyScanOptions<C, R>): Raft<C, R> | NeedsCodec {
  record('options', options)
  if (!hasScanMachine(options)) return createPlainServer(options)
  const { stateMachine }: { readonly stateMachine: object & Partial<ScanServerFactory> } = options
  if (stateMachine.createServer === undefined) throw new InvalidOption('stateMachine', 'must be made by scanMachine')
  return stateMachine.createServer<C, unknown, R>(options, createPlainServer)
}

type AnyScanOptions<C, R> = ScanRaftOptions<C, unknown, R, C, unknown>

const hasScanMachine = <C, R>(options: RaftOptions<C, R> | AnyScanOptions<C, R>): options is AnyScanOptions<C, R> =>
  isScanMachine(options.stateMachine)

const createPlainServer = <C, R>(options: RaftOptions<C, R>): Raft<C, R> =>
  serverOf(options, inMemoryOrOnDisk, (states) => (options.step === undefined ? throughImmer(states) : states))

/**
 * @internal `createRaft` for a store, which has its state in memory and gives a `step`. So the bundle of a page with a
 * store has no code for durable state machines.
 */
export const createStoreRaft = <R>(options: RaftOptions<Uint8Array, R>): Raft<Uint8Array, R> => serverOf(options, inMemory, identity)

type ServerOptions<C, R> = RaftOptions<C, R> & StoreHooks & ServerHooks

/** `shown` makes the states that users get. */
const serverOf = <C, R>(options: ServerOptions<C, R>, locate: Locate, shown: (states: States) => States): Raft<C, R> => {
  checkNames(options)
  const { network, snapshots, step = checkedStep, random = Math.random, isPatient, leaderWaitMs, maxApplyMsPerTurn, scan } = options
  const scheduler = clockOf(options.scheduler ?? defaultClock)
  const codec = options.codec ?? (bytes as unknown as Codec<C>) // `commandBytes` checks each command.
  const tuning = tuned(options)
  checkParts(options)
  const id = checkedId(options.id)
  const { maxProposals, maxReads, maxCommandBytes, maxAppliesPerTurn, maxWaitingSends, maxEffectsPerTurn } = tuning

  const warn = warnOf(options)
  const observed = new Observed(scheduler, options.group)
  const { state$ } = observed
  const location = locate(options, { state$, scheduler, warn, opened: () => lifecycle.storage!.snapshots })
  const decode = (command: Uint8Array): C => codec.decode(command)
  const machine: AppliedSink<C, R> = applied({ ...location, decode, scheduler, maxAppliesPerTurn, maxApplyMsPerTurn, isAnnotated: !!scan })
  const context: HandOverContext = { id, state$, tuning, scheduler, warn, transfer: (to) => operators.transfer(to) }
  const handOver = options.handOver?.attach(context)
  const draining = options.draining?.(context)
  const forwarding = { forwards: forwardsOf(tuning), leaderWaitMs, isLeaderClosing: draining?.isLeaderClosing }
  const clients = (scan?.proposals ?? proposals)<R>({ scheduler, maxProposals, maxCommandBytes, result$: machine.result$, ...forwarding })
  const leases = leasing(tuning, scheduler)
  const readers = reads({ scheduler, maxReads, leaderWaitMs, ...leases.readers })
  const members = membership({ scheduler, catchUpTimeoutMs: tuning.catchUpTimeoutMs })
  const operators = transfers({ scheduler, newLeaderWithinMs: tuning.electionTimeoutMs.max, successor: handOver?.successor })
  const policy = snapshotPolicy({ ...location.policy, scheduler, warn, maxEveryBytes: Math.max(1, tuning.maxLogBytes - maxCommandBytes) })
  const hung = watchHungMachine(state$, network, scheduler, warn)
  const asks = options.answer && asksOf(options, observed, { id, answer: options.answer, maxAsked: maxReads })
  const timers = [
    electionTimer({ timeoutMs: tuning.electionTimeoutMs, priority: tuning.electionPriority, random, scheduler, isPatient }),
    heartbeat({ heartbeatMs: tuning.heartbeatMs, scheduler, isTogether: options.group !== undefined, isPatient }),
  ]
  const sinks = [
    clients.sink,
    readers.sink,
    draining?.aroundMembers?.(members.sink) ?? members.sink,
    ...leases.sinks,
    operators.sink,
    flush({ scheduler }),
  ]
  const stateMachine = [
    policy.sink,
    lastRuns({ storage: () => lifecycle.storage!, scheduler }),
    machine.sink,
    hung.sink,
    ...(handOver ? [handOver.sink] : []),
  ]

  const loop = (recovered: Recovered, opened: LoopStorage): Observable<Inspection> => {
    const settings = { ...settingsOf(tuning), ...(options.holdsVersion === true && { holdsVersion: true }) }
    const restarted = restart(id, settings, recovered, { firstMessage: drawnFrom(random), lost: options.lost })
    const initial = step === checkedStep ? restarted : frozen(restarted)
    state$.next(initial)
    return raft(givenAway(initial), {
      scheduler,
      maxEffectsPerTurn,
      step,
      timers,
      sinks,
      stateMachine,
      network,
      user: observed.user(initial, lifecycle.storage!, leases.constants, asks !== undefined),
      beside: [scan, handOver?.reports, draining, hung, removalOf(options, observed), asks, options.beside].reduce(bothBeside),
      storage: { ...opened, maxWaitingSends, checkSnapshot: snapshots?.check, snapshotSink: snapshots?.sink },
      rejected: observed.onRejected,
    })
  }
  const completes = [state$, machine.apply$, machine.restore$, observed.rejected$, observed.inspect$]
  const lifecycle: Lifecycle = new Lifecycle({ storage: location.storage, loop, onStep: observed.onStep, completes })
  const encode = (command: C): Uint8Array => escapeMark(commandBytes(codec, command))
  const isBusy = (): boolean => draining?.drainFollowers() === true || clients.counts().pending + readers.counts().pending > 0
  const { close, isSettling, isClosing$ } = closing({ ...options, lifecycle, operators, state$, isBusy, scheduler, tuning })
  if (options.handOver === undefined) hung.successor$.subscribe(operators.transfer)
  options.handOver?.conditions.follow(hung.condition$)
  options.handOver?.conditions.follow(closingCondition(id, isClosing$))
  const calls = asking({ encode, lifecycle, isSettling, clients, readers, members, operators })
  const sources = { observed, machine, clients, readers, lifecycle, readState: location.readState, readIndex: calls.readIndex }

  return {
    id,
    start: () => lifecycle.start(),
    kill: () => lifecycle.kill(),
    ask: (to, question) => {
      byteArray('question', question)
      return asks?.ask(checkedId(to, 'to'), new Uint8Array(question)) ?? null
    },
    ...calls,
    snapshot: snapshots === undefined ? takesNone : (index, data) => policy.offer(index, data),
    ...views<C>({ ...sources, states: shown(observed), codec, scheduler, metricsMs: tuning.metricsMs, close, warn, scan }),
  }
}

const asksOf = ({ group }: Pick<RaftOptions, 'group'>, observed: Observed, own: Pick<AsksOptions, 'id' | 'answer' | 'maxAsked'>): Asks =>
  new Asks({ ...own, server: () => observed.state$.value, isOfHost: group !== undefined })

/** The groups of a host come and go by its plan, so their servers need no notice. */
const removalOf = ({ network, group }: Pick<RaftOptions, 'network' | 'group'>, observed: Observed): Removal | undefined => {
  if (network.carriesAsk !== true || group !== undefined) return undefined
  const removal = new Removal(observed.onRejected)
  observed.state$.subscribe((server) => removal.follow(server))
  return removal
}

const takesNone = (): never => {
  throw new InvalidOption('snapshots', 'is needed for taking any, on every server of the cluster')
}

const drawnFrom = (random: () => number): number => Math.floor(random() * maxFirstMessage)

/** The bounds of a batch that a follower forwards, if it may. */
const forwardsOf = (tuning: Tuning): ProposalsOptions['forwards'] =>
  tuning.forwardProposals ? { maxCommands: tuning.maxEntriesPerMessage, maxBytes: tuning.maxBytesPerMessage } : undefined
