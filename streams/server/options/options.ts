import type { SchedulerLike } from 'rxjs'
import { isNodeId, type NodeId } from '../../../src/raft/ids.js'
import type { checkedStep } from '../../../src/raft/invariants.js'
import { defaultSettings, type Leases, type Settings } from '../../../src/raft/settings.js'
import type { DurableStateMachine } from '../../stateMachine/durableStateMachine.js'
import type { StateMachine } from '../../stateMachine/stateMachine.js'
import type { SnapshotOptions } from '../../sinks/snapshotPolicy.js'
import { check, flag, fn, having, list, optional, record, scheduler as isScheduler, text, whole } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { isStandardSchema } from '../../../src/options/standardSchema.js'
import { checkNames, namesIn } from '../../../src/options/names.js'
import { known } from '../../../src/options/given.js'
import { maxEntriesPerMessage as maxEntriesPerFrame } from '../../wire/message.js'
import type { Codec } from '../../wire/codec.js'
import type { Network } from '../../network/network.js'
import type { Answering } from './asks.js'
import type { Storage } from '../../storage/storage.js'

/**
 * The limits and intervals of a server. A call that fails as `Overloaded` has appended nothing, so you may repeat it.
 *
 * @example
 * createRaft({
 *   id: 'n1', network, storage,
 *   heartbeatMs: 50, electionTimeoutMs: { min: 200, max: 400 }, electionPriority: 100,
 *   maxProposals: 10_000, maxReads: 10_000, maxCommandBytes: 1 << 20, maxWaitingSends: 1_024,
 *   maxEffectsPerTurn: 512, maxAppliesPerTurn: 1_024, catchUpTimeoutMs: 30_000, metricsMs: 5_000,
 * })
 */
export interface Tuning extends Omit<Settings, 'holdsVersion' | 'standsAtOnce' | 'drawsTerms'> {
  /**
   * The longest time between two messages from a leader to a follower. If it has nothing else to send, it sends a
   * heartbeat (§5.2). It must be below `electionTimeoutMs.min`. Default 100.
   */
  readonly heartbeatMs: number
  /**
   * From 0 to 100. Each election timeout grows by `100 - electionPriority` percent of `electionTimeoutMs.max`, so that
   * other servers stand first. A server of any priority votes, and can be elected. Default 100.
   */
  readonly electionPriority: number
  /**
   * The most proposals that have not ended. The next one is `Overloaded`, and so is one while they take 512 MiB, or
   * with `openRaft` a quarter of the heap. Each counts as its command and 1,280 bytes, and as more with a pipe, a
   * signal or an idempotency key. Default 250,000, but 65,536 at a key/value server.
   */
  readonly maxProposals: number
  /** The most reads that have not ended. The next one is `Overloaded`. Default 65,536. */
  readonly maxReads: number
  /**
   * A longer command is `Overloaded`. The limit must fit into the network's longest message, which has 16 MiB on TCP.
   * In a store it also limits `initial`: with a larger one, the store waits and warns. Default 4 MiB.
   */
  readonly maxCommandBytes: number
  /** The most messages that wait for the disk. Beyond that, the oldest is lost, as on a network. Default 4,096. */
  readonly maxWaitingSends: number
  /** The most effects in one turn of the event loop. The rest waits, so that heartbeats pass. Default 1,024. */
  readonly maxEffectsPerTurn: number
  /** The most commands that the state machine gets in one turn of the event loop. Default 4,096. */
  readonly maxAppliesPerTurn: number
  /**
   * If a new server receives nothing for this long, `changeMembership` fails as `NotCaughtUp`, and the server stays a
   * learner. Default 60,000.
   */
  readonly catchUpTimeoutMs: number
  /** The time between two values of `metrics$`. Default 1,000. */
  readonly metricsMs: number
}

/**
 * The default of every option in `Tuning`.
 *
 * @example
 * console.log(defaultTuning.electionTimeoutMs) // { min: 300, max: 600 }
 */
export const defaultTuning: Tuning = {
  ...defaultSettings,
  heartbeatMs: 100,
  electionPriority: 100,
  maxProposals: 250_000,
  maxReads: 1 << 16,
  maxCommandBytes: 4 << 20,
  maxWaitingSends: 4_096,
  maxEffectsPerTurn: 1_024,
  maxAppliesPerTurn: 4_096,
  catchUpTimeoutMs: 60_000,
  metricsMs: 1_000,
}

/**
 * The options of `createRaft`. `C` is the type of commands, `R` the type of the state machine's answers.
 * `Input` is the type that `propose` takes, if a schema makes commands of it.
 *
 * `undefined` means the default. An invalid or unknown option throws `InvalidOption`, here and at every other function
 * of rxraft, so that a misspelled guard does not go unnoticed. So do not spread your whole configuration into options.
 *
 * @example
 * // C is string, R is number.
 * const stateMachine: StateMachine<string, number> = (apply$) =>
 *   apply$.pipe(map(({ index, command }) => ({ index, result: command.length })))
 * createRaft({ id: 'n1', network, storage, codec: utf8, stateMachine, snapshots: { everyEntries: 10_000 }, scheduler, random })
 * createRaft({ id: 'n1', network, storage, group: 7, answer: (question) => of(question) })
 */
export interface RaftOptions<C = Uint8Array, R = unknown, Input = C> extends Partial<Tuning> {
  /** This server: `[a-z0-9][a-z0-9._-]{0,63}`, a voter of the cluster that `storage` was made for. */
  readonly id: string
  /** Carries the messages between the servers: `tcpNetwork`, `networkOver`, or in a test `memoryNetwork().join(id)`. */
  readonly network: Network
  /** Keeps this server's log, vote and snapshot: `diskStorage`, `storageOver`, or in a test `memoryStorage`. */
  readonly storage: Storage
  /**
   * The number of its group, as `host.group(n)` gives it. It is a label of the metrics. With it, the leaders on a
   * machine send their heartbeats together. Default 0.
   */
  readonly group?: number
  /** Answers what other members ask with `raft.ask`. Default: they get no answer. */
  readonly answer?: Answering
  /**
   * The replicated service. Its state is in memory, or it keeps its state on disk by itself (`DurableStateMachine`).
   * Default: a state machine that answers `undefined` and keeps nothing.
   */
  readonly stateMachine?: StateMachine<C, R> | DurableStateMachine<C, R>
  /**
   * When a snapshot replaces the log, and how it is made (§7). Default: a `scanMachine` takes its own snapshots. Any
   * other server takes none, so its log grows up to `maxLogBytes`.
   */
  readonly snapshots?: SnapshotOptions
  /**
   * Servers that were lost before the first election. That election normally needs every server, but does not wait for
   * these. Later the option has no effect. If such a server returns, it counts as having lost its disk. Default: none.
   *
   * @example
   * createRaft({ id: 'n1', network, storage, lost: ['n3'] })
   */
  readonly lost?: ReadonlyArray<string>
  /**
   * Turns commands into bytes and back, such as `json()`. Default: `json()` with a `scanMachine`. Otherwise each
   * command must be a `Uint8Array`.
   */
  readonly codec?: Codec<C, Input>
  /**
   * Default: the real clock, or the time of `TestScheduler.run`. With a `VirtualScheduler`, time moves only when you
   * move it.
   */
  readonly scheduler?: SchedulerLike
  /**
   * Returns a random number in [0, 1), for election timeouts. Pass a seeded function in tests. Default `Math.random`.
   */
  readonly random?: () => number
  /**
   * How an event reduces the state of Raft. `immerStep` freezes each state, so that no subscriber can change it.
   * `checkedStep` has the same rules and checks, freezes nothing, and is several times as fast. Set `checkedStep` if
   * you subscribe to `state$` or `inspect$` at more than a few thousand commands a second. A test may pass a wrong
   * step, to see that the mistake is found. Default: `immerStep` while one of those streams has a subscriber, and
   * otherwise `checkedStep`. Stores and the key/value service use `checkedStep`.
   *
   * @example
   * import { checkedStep } from 'rxraft/core'
   *
   * createRaft({ id: 'n1', network, storage, step: checkedStep })
   */
  readonly step?: typeof checkedStep
}

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const resolveTuning = (options: Partial<Tuning>): Tuning => tuningIn(known(options, namesIn(defaultTuning)))

/** The same for options that have other names too. */
export const tuningIn = (options: Partial<Tuning>): Tuning => {
  const given = Object.fromEntries(Object.entries(options).filter(([key, value]) => key in defaultTuning && value !== undefined))
  const tuning: Tuning = { ...defaultTuning, ...given }
  for (const [name, value] of Object.entries<unknown>({ ...tuning })) {
    const kind = typeof defaultTuning[name as keyof Tuning]
    if (kind === 'number') (name === 'electionPriority' ? whole(0, 100) : whole())(name, value)
    if (kind === 'boolean') flag(name, value)
  }
  const { heartbeatMs, electionTimeoutMs, maxCommandBytes } = tuning
  checkLeases(tuning)
  const { min, max } = electionTimeoutMs ?? {}
  const areWhole = Number.isSafeInteger(min) && Number.isSafeInteger(max)
  if (!areWhole || min > max)
    throw new InvalidOption('electionTimeoutMs', `must be { min, max }: whole numbers with min ≤ max, not ${min} and ${max}`)
  checkNames(electionTimeoutMs, ['min', 'max'], { within: 'electionTimeoutMs' })
  if (heartbeatMs >= min)
    throw new InvalidOption('heartbeatMs', `must be below electionTimeoutMs.min (${min}), or every heartbeat comes too late (§5.6)`)
  for (const limit of ['maxUncommittedBytes', 'maxLogBytes'] as const) {
    if (maxCommandBytes > tuning[limit])
      throw new InvalidOption(
        'maxCommandBytes',
        `must be at most ${limit} (${tuning[limit]}), or there is never room for the longest command`,
      )
  }
  if (tuning.maxEntriesPerMessage > maxEntriesPerFrame)
    throw new InvalidOption('maxEntriesPerMessage', `must be at most ${maxEntriesPerFrame}, which is what a frame may hold`)
  return tuning
}

const checkLeases = ({ leases, checkQuorum }: Tuning): void => {
  if (leases === null) return
  const { maxClockDrift } = (leases ?? {}) as Partial<Leases>
  if (typeof maxClockDrift !== 'number' || !(maxClockDrift >= 0 && maxClockDrift < 1))
    throw new InvalidOption('leases', `must be null or have a maxClockDrift from 0 to below 1, not ${String(maxClockDrift)}`)
  checkNames(leases, ['maxClockDrift'], { within: 'leases' })
  if (!checkQuorum)
    throw new InvalidOption('leases', 'needs checkQuorum: a lease holds because servers that hear their leader elect no other')
}

export { defaultClock } from '../../base/time/defaultClock.js'

/** Checks the parts that make up a server. Throws `InvalidOption`. */
export const checkParts = <C, R>(options: RaftOptions<C, R>): void => {
  const { network, storage, group, answer, stateMachine, snapshots, lost, codec, scheduler, random, step } = options
  check({ network, storage, group, answer, stateMachine, snapshots, lost, codec, scheduler, random, step }, parts)
  optional(fn)('snapshots.take', snapshots?.take)
  optional(fn)('snapshots.check', snapshots?.check)
  const unfit = lost?.find((name) => !isNodeId(name) || name === options.id)
  if (unfit !== undefined) throw new InvalidOption('lost', `must name other servers, not ${JSON.stringify(unfit)}`)
}

/** The two kinds of state machines are a function and an object. */
export const isDurable = <C, R>(machine: unknown): machine is DurableStateMachine<C, R> => typeof machine === 'object' && machine !== null

const parts = {
  step: optional(fn),
  network: fn,
  storage: having('open'),
  group: optional(whole(0)),
  answer: optional(fn),
  stateMachine: optional((name, value) => (isDurable(value) ? having('open') : fn)(name, value)),
  snapshots: optional(record),
  lost: optional(list(text)),
  codec: optional((name, value) => {
    if (isStandardSchema(value)) throw new InvalidOption(name, 'is a schema: write json(schema)')
    having('encode', 'decode')(name, value)
  }),
  scheduler: optional(isScheduler),
  random: optional(fn),
}

/** Throws `InvalidOption` unless it is the name of a server. */
export const checkedId = (id: string, option = 'id'): NodeId => {
  if (isNodeId(id)) return id
  throw new InvalidOption(option, `must match [a-z0-9][a-z0-9._-]{0,63}, not ${JSON.stringify(id)}`)
}
