import type { KvLimits } from '../../../../src/products/kv/limits.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import { checkedStep } from '../../../../src/raft/invariants.js'
import { withClock } from '../../../base/time/defaultClock.js'
import { defaultHashCheckMs } from '../../service/hashCheck/checking.js'
import { check, type Check, fn, orNull, whole } from '../../../../src/options/checks.js'
import { known, withDefaults } from '../../../../src/options/given.js'
import { checkNames, namesIn, without } from '../../../../src/options/names.js'
import { defaultClock, type RaftOptions } from '../../../server/options/options.js'
import type { SnapshotOptions } from '../../../sinks/snapshotPolicy.js'
import type { CompactionPolicy } from './housekeeping.js'
import { imagesFromBytes } from './images.js'
import { kvLimits } from './limits.js'
import type { KvState } from './state.js'
import { stateInMemory } from './stateMachine.js'
import { checkSnapshotLimits, serverAdvice, serviceNames } from '../../../server/optionNames.js'

/**
 * The options of `createRaft`, which has the store as its state machine, and those of the store's service.
 *
 * @example
 * import { diskState } from 'rxraft/node'
 *
 * createKvServer({
 *   id: 'n1', network, storage,
 *   limits: { maxKeyBytes: 1_024 }, firstLimits: { maxValueBytes: 2 << 20 }, sessionTtlMs: 60_000,
 *   maxReads: 1_000, maxRangeKeys: 1_000, maxRangeBytes: 1 << 20, maxBatchReplyBytes: 1 << 20,
 *   state: diskState('./data/n1/state'), quotaBytes: 8 * 2 ** 30, hashCheckMs: 300_000,
 *   snapshots: { everyEntries: 10_000 }, compaction: { keepRevisions: 10_000, everyMs: 60_000 },
 * })
 */
export interface KvServerOptions extends Omit<
  RaftOptions<Uint8Array, KvResult>,
  'stateMachine' | 'stateMachineVersion' | 'snapshots' | 'codec' | 'forwardProposals' | 'answer'
> {
  /**
   * The limits that you want to change. They must be the same on every server of the cluster, and count until the log
   * has set limits. Default: the value that `KvLimits` gives for each.
   */
  readonly limits?: Partial<KvLimits>
  /**
   * The limits that the first leader writes into the log, where none were set. From then on the log alone decides them,
   * and `SetLimits` changes them while the cluster runs. Those left out stay as `limits` has them. Default null: the
   * log gets none.
   */
  readonly firstLimits?: Partial<KvLimits> | null
  /**
   * The location of the store. `diskState` of `rxraft/node` keeps keys and history on the disk. Servers of one cluster
   * may differ. Default: the store is in memory, and its snapshots are in the server's storage.
   */
  readonly state?: KvState
  /** How long a session or an idempotency key may be unused. Then it ends. Default 600,000: ten minutes. */
  readonly sessionTtlMs?: number
  /** The most reads without an answer; the next one is `Overloaded`. Default 65,536. */
  readonly maxReads?: number
  /** The most keys in one answer to a range. If the range has more, the answer says `more`. Default 10,000. */
  readonly maxRangeKeys?: number
  /** The most bytes of keys and values in one answer to a range of several keys. Default 16 MiB. */
  readonly maxRangeBytes?: number
  /**
   * The bytes of keys and values in the replies to one batch. The reply that reaches this number is the last with
   * values. Later reads are `Overloaded`, and later writes with values in their answers `Indeterminate`. Default 16
   * MiB.
   */
  readonly maxBatchReplyBytes?: number
  /**
   * The growth of the log after which a snapshot of the store replaces it (§7). Default: up to 100,000 entries or 64
   * MiB of commands, and in memory also the commands that take some seconds to apply.
   */
  readonly snapshots?: Pick<SnapshotOptions, 'everyEntries' | 'everyBytes'>
  /**
   * The policy by which the leader forgets old revisions. Default null: the store forgets only at the bounds in
   * `limits`.
   */
  readonly compaction?: CompactionPolicy | null
  /**
   * The bytes that the storage of this server may take, with the next snapshot. Beyond it the whole cluster takes no
   * more values (`DiskAlarm`), only deletes, until there is space again. It may differ between servers. Default null:
   * no quota.
   */
  readonly quotaBytes?: number | null
  /** Gives the bytes of other files that count for the quota, such as those of a flight recorder. Default: none. */
  readonly otherBytes?: () => number
  /**
   * The interval at which the replicas compare hashes of their keys, if these have changed
   * (docs/troubleshooting.md#hash-checks). Null: they do not. Default 60,000.
   */
  readonly hashCheckMs?: number | null
  /**
   * The size from which a store has images. The simulator lowers it.
   *
   * @internal
   */
  readonly imagesFromBytes?: number
}

/** @internal */
export const kvServerDefaults = {
  sessionTtlMs: 600_000,
  maxReads: 65_536,
  maxRangeKeys: 10_000,
  maxRangeBytes: 16 << 20,
  maxBatchReplyBytes: 16 << 20,
  compaction: null,
  quotaBytes: null,
  hashCheckMs: defaultHashCheckMs,
  firstLimits: null,
  fastReads: true,
  oneWayCommits: true,
  tolerateSlowness: true,
}

/** The leader notes the revision at each check, as far back as `keepMs`. */
const maxLooks = 10_000

const compactionPolicy: Check = (name, policy) => {
  checkNames(policy as CompactionPolicy, ['keepRevisions', 'keepMs', 'everyMs'], { within: name })
  const { keepRevisions = 0, keepMs = 0, everyMs } = policy as Partial<Record<keyof CompactionPolicy, unknown>>
  whole(0)(`${name}.keepRevisions`, keepRevisions)
  whole()(`${name}.everyMs`, everyMs)
  whole(0, maxLooks * Number(everyMs))(`${name}.keepMs`, keepMs)
}

const checks = {
  network: fn,
  state: fn,
  imagesFromBytes: whole(0),
  limits: kvLimits,
  sessionTtlMs: whole(),
  maxReads: whole(),
  maxRangeKeys: whole(),
  maxRangeBytes: whole(),
  maxBatchReplyBytes: whole(),
  snapshots: ((_, snapshots) => checkSnapshotLimits(snapshots as object)) satisfies Check,
  compaction: orNull(compactionPolicy),
  quotaBytes: orNull(whole()),
  otherBytes: fn,
  hashCheckMs: orNull(whole()),
  firstLimits: orNull(kvLimits),
}

/** Fills in the defaults and checks the options; `createRaft` checks its own. Throws `InvalidOption`. */
export const resolvedKvServer = (options: KvServerOptions) => {
  const resolved = withDefaults(
    {
      ...kvServerDefaults,
      state: stateInMemory,
      // Each of them holds a request of a client.
      maxProposals: 1 << 16,
      imagesFromBytes,
      otherBytes: (): number => 0,
      limits: {},
      snapshots: {},
      scheduler: defaultClock,
      random: Math.random,
      step: checkedStep,
    },
    options,
  )
  check<Pick<KvServerOptions, keyof typeof checks>>(resolved, checks)
  return withClock(resolved)
}

export const kvServerNames = () => [...without(serviceNames(), ['answer']), ...namesIn(checks)] as const

/** The options of `createKvServer`. Throws `InvalidOption` for an unknown name. */
export const knownKvServerOptions = (options: KvServerOptions): KvServerOptions => known(options, kvServerNames(), { advice: serverAdvice })
