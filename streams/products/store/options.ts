import { defaultHashCheckMs } from '../service/hashCheck/checking.js'
import { check, type Check, flag, fn, having, oneOf, optional, orNull, record, whole } from '../../../src/options/checks.js'
import type { ReplicaEvent } from '../../../src/raft/autopilot/events.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import { known, withDefaults } from '../../../src/options/given.js'
import { checkKeyOptions } from '../../../src/idempotency/limits.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { namesIn } from '../../../src/options/names.js'
import { defaultClock, withClock } from '../../base/time/defaultClock.js'
import { defaultTuning, type RaftOptions } from '../../server/options/options.js'
import type { SnapshotOptions } from '../../sinks/snapshotPolicy.js'
import { neverThrowing, warn } from '../../base/warn.js'
import type { Migration } from '../../../src/products/store/versions/migration.js'
import type { StoreResult } from '../../../src/products/store/log/replica.js'
import type { CommandMigration } from '../../../src/products/store/reduce/conversions.js'
import { defaultForgetAfterMs } from '../../../src/products/store/log/sweeps.js'
import type { Heap } from '../../../src/products/store/log/heap.js'
import type { AnySlice } from '../../../src/products/store/reduce/definition.js'
import type { CodeMonitor } from './codeMonitor.js'
import { checkSnapshotLimits, serverAdvice, serviceNames } from '../../server/optionNames.js'
import { appNames } from './appNames.js'

/**
 * The options of `createStore`. They include the options of the Raft server below it.
 *
 * @example
 * const counter = slice({ name: 'counter', initial: 0, reducers: {} })
 * type Slices = { counter: typeof counter }
 * const options: StoreOptions<Slices> = {
 *   id: 'n1', network, storage, slices: { counter },
 *   version: 2, migrations: { 2: (state) => ({ ...state, counter: Number(state['counter']) * 100 }) },
 *   maxPending: 1_000, maxHistory: 50, sessionTtlMs: 60_000, snapshots: { everyEntries: 10_000 },
 *   hashCheckMs: 10_000,
 * }
 * createStore(options)
 */
export interface StoreOptions<Slices extends Readonly<Record<string, AnySlice>>> extends Omit<
  RaftOptions<Uint8Array, StoreResult>,
  'stateMachine' | 'stateMachineVersion' | 'snapshots' | 'codec' | 'forwardProposals'
> {
  /** The parts of the state, each under its own name. */
  readonly slices: Slices
  /**
   * The version of your state. Raise it, with a migration, when the shape or the meaning of stored data changes.
   * Changing a reducer needs no new version. The store activates a version once every member has its code. Default 1.
   */
  readonly version?: number
  /**
   * `migrations[n]` converts the state of the previous version to version `n`. Every server runs it at the same index
   * of the log. For a version that changes no data, write `(state) => state`. Default: none.
   */
  readonly migrations?: Readonly<Record<number, Migration>>
  /**
   * `commandMigrations[n]` converts a command of the previous version, as an old page sends it, to version `n`. Without
   * it, such a command is refused. `mayDispatch` gets the converted command, because a page can claim any version.
   * Default: none.
   */
  readonly commandMigrations?: Readonly<Record<number, CommandMigration>>
  /** With `'manual'`, a new version waits for `activate()`, and you can roll back until then. Default `'automatic'`. */
  readonly activation?: 'automatic' | 'manual'
  /**
   * The most commands that were dispatched here and have not ended. The next one is `Overloaded`, and so is one for
   * which the heap has no room. Default 250,000, of which `optimistic$` shows the first 1,000.
   */
  readonly maxPending?: number
  /**
   * How long `close()` and a hand-over wait for the runs of `due` and of schedules, and for their commands. The runs
   * that are left then end as `CutOff`. Default 5,000.
   */
  readonly drainMs?: number
  /** The most changes that `history$` keeps. It keeps fewer if they are large. Default 100. */
  readonly maxHistory?: number
  /**
   * How long a session may go without a command before it ends. A session keeps answers, so that a retry applies once.
   * The oldest session ends sooner if all answers together exceed an eighth of `maxStateBytes`, from 4 to 64 MiB.
   * Default 600,000: ten minutes.
   */
  readonly sessionTtlMs?: number
  /**
   * How long the store keeps the answers and reasons of commands for a page that returns late. A deleted value leaves
   * the replicas' disks after this time plus about a tenth (docs/backups.md#erase-a-customer). If the clock of an only
   * voter jumps, answers may expire early. At least 1,000. Default: three weeks.
   */
  readonly forgetAfterMs?: number
  /**
   * The limits for the option `idempotencyKey` of `dispatch`. The leader's limits apply. A `scheduler` of your own must
   * be monotonic, or a jump of the clock could expire keys early. Default: a day, and an eighth of `maxStateBytes`.
   */
  readonly idempotencyKeys?: {
    /**
     * The time for which each key is remembered, at least 1,000. If you set it, no key goes earlier, not even from a
     * full table. Default: a day, but the oldest keys leave a full table after ten minutes.
     */
    readonly keepMs?: number | undefined
    /**
     * The room for all keys with their outcomes, at most 1 GiB. They do not count for `maxStateBytes`. New keys are
     * refused if none may go. Default: an eighth of `maxStateBytes`, from 4 to 64 MiB.
     */
    readonly maxBytes?: number | undefined
  }
  /**
   * The interval at which the servers compare hashes of their states, if these have changed
   * (docs/troubleshooting.md#hash-checks). Null: they do not. Default 60,000.
   */
  readonly hashCheckMs?: number | null
  /**
   * The limit of the state's size. Beyond it a command that grows the state is `Overloaded`, and all others pass. The
   * leader writes it into the log, so it is the same on every server (docs/tables.md). Default: the limit that the log
   * has, and at first 512 MiB, or a sixth of the heap if that is less.
   */
  readonly maxStateBytes?: number
  /**
   * With five or more commands pending, the store waits up to this long to collect a larger batch. The wait begins
   * when the callers of the last batch have their outcomes. A single command after a burst may wait all of it, so keep
   * it at a few milliseconds. At most 1,000. Default 0, and 2 in `openStore`.
   */
  readonly lingerMs?: number
  /**
   * Gets warnings, such as for a slow reducer or a state that is nearly full. Default: the console, or the `log` of
   * `openStore`.
   */
  readonly onTrouble?: (warning: string) => void
  /** @internal Gets the reports of an activation. Default: `onTrouble` gets those that are warnings. */
  readonly onEvent?: (event: ReplicaEvent) => void
  /** @internal False: the version rises without a trial, as soon as every member knows it. */
  readonly holdsVersion?: boolean
  /** @internal The memory that the engine gives to objects. */
  readonly heap?: Heap
  /** @internal Counts and times the reducers, queries and jobs. */
  readonly codeMonitor?: CodeMonitor
  /**
   * The growth of the log after which a snapshot replaces it. A batch of commands counts as one entry. The store also
   * takes a snapshot when the log would take some seconds to replay, and to erase deleted values. Default: 100,000
   * entries or 64 MiB of commands.
   */
  readonly snapshots?: Pick<SnapshotOptions, 'everyEntries' | 'everyBytes'>
}

const migrationsOf =
  (version: number): Check =>
  (name, value) => {
    record(name, value)
    for (const [to, migrate] of Object.entries(value as object)) {
      whole(2, Math.max(2, version))(`${name}: a version`, Number(to))
      if (typeof migrate !== 'function') throw new InvalidOption(`${name}.${to}`, 'must be a function')
    }
  }

export const defaultDrainMs = 5_000

const hooks = {
  heap: optional(having('warningAt', 'checkRoom', 'checkRoomForSnapshot')),
  codeMonitor: optional(having('watchReducers', 'watchQuery', 'watchView', 'watchJob')),
  onEvent: optional(fn),
  holdsVersion: flag,
}

const bounds = ['maxPending', 'drainMs', 'maxHistory', 'sessionTtlMs', 'forgetAfterMs', 'hashCheckMs', 'maxStateBytes', 'lingerMs'] as const

export const storeNames = () => [...appNames, ...bounds, 'idempotencyKeys', 'onTrouble', ...namesIn(hooks), ...serviceNames()] as const

export const storeAdvice = (): Readonly<Record<string, string>> => ({
  ...serverAdvice,
  stopIfOutvoted: 'an outvoted replica always stops serving, so leave it out',
})

/** The options of `createStore`. Throws `InvalidOption` for an unknown name. */
export const knownStoreOptions = <Slices extends Readonly<Record<string, AnySlice>>>(given: StoreOptions<Slices>): StoreOptions<Slices> => {
  const options = known(given, storeNames(), { advice: storeAdvice() })
  checkSnapshotLimits(options.snapshots)
  return options
}

export type ResolvedStore = ReturnType<typeof resolvedStore>

/** Fills in the defaults and checks the options; `createRaft` checks its own. Throws `InvalidOption`. */
export const resolvedStore = <Slices extends Readonly<Record<string, AnySlice>>>(options: StoreOptions<Slices>) => {
  const defaults = {
    version: 1,
    migrations: {},
    commandMigrations: {},
    activation: 'automatic' as const,
    holdsVersion: true,
    maxPending: 250_000,
    lingerMs: 0,
    drainMs: defaultDrainMs,
    maxHistory: 100,
    sessionTtlMs: 600_000,
    forgetAfterMs: defaultForgetAfterMs,
    hashCheckMs: defaultHashCheckMs,
    fastReads: true,
    tolerateSlowness: true,
    onTrouble: warn,
    snapshots: {},
    scheduler: defaultClock,
    step: checkedStep,
  }
  const resolved = withClock(withDefaults(defaults, options))
  const { slices, version, migrations, maxPending, maxHistory, sessionTtlMs, snapshots } = resolved
  check(
    { slices, version, maxPending, maxHistory, sessionTtlMs, snapshots },
    { slices: record, version: whole(), maxPending: whole(), maxHistory: whole(0), sessionTtlMs: whole(), snapshots: record },
  )
  check<Pick<StoreOptions<Slices>, keyof typeof hooks>>(resolved, hooks)
  orNull(whole())('hashCheckMs', resolved.hashCheckMs)
  optional(whole())('maxStateBytes', resolved.maxStateBytes)
  oneOf('automatic', 'manual')('activation', resolved.activation)
  whole(0, 1_000)('lingerMs', resolved.lingerMs)
  whole(0)('drainMs', resolved.drainMs)
  whole(1_000)('forgetAfterMs', resolved.forgetAfterMs)
  fn('onTrouble', resolved.onTrouble)
  migrationsOf(version)('migrations', migrations)
  migrationsOf(version)('commandMigrations', resolved.commandMigrations)
  const { maxCommandBytes = defaultTuning.maxCommandBytes, maxReads = defaultTuning.maxReads } = resolved
  const predictedCommands = options.maxPending ?? 1_000
  const idempotencyKeys = checkKeyOptions(options.idempotencyKeys)
  return {
    ...resolved,
    maxCommandBytes,
    maxReads,
    predictedCommands,
    idempotencyKeys,
    onTrouble: neverThrowing('onTrouble', resolved.onTrouble),
  }
}
