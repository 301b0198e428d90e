import { withClock } from '../../../base/time/defaultClock.js'
import type { Host } from '../../../server/host.js'
import { kvServerNames, type KvServerOptions } from '../server/options.js'
import { check, type Check, having, orNull, record, scheduler, whole } from '../../../../src/options/checks.js'
import type { Founders } from '../../../storage/hostStorage.js'
import { known, withDefaults } from '../../../../src/options/given.js'
import { without } from '../../../../src/options/names.js'
import { defaultClock, defaultTuning } from '../../../server/options/options.js'
import { serverAdvice } from '../../../server/optionNames.js'

/**
 * The options of `createShardedServer`. Those of the key/value servers count for each group.
 *
 * @example
 * import type { Host } from 'rxraft'
 *
 * const machines = ['n1', 'n2', 'n3', 'n4', 'n5']
 * const optionsOf = (host: Host): ShardedServerOptions => ({ host, machines, copies: 3, lostAfterMs: 1_800_000, sessionTtlMs: 60_000 })
 */
export interface ShardedServerOptions extends Omit<KvServerOptions, 'id' | 'network' | 'storage'> {
  /** The result of `createHost`, which gives each group on this machine its network and its storage. */
  readonly host: Host
  /**
   * The machines with which the store begins, the same on each of them; `[]` on a machine that joins later. They are
   * the first members of group 0.
   */
  readonly machines: Founders
  /** The replicas of each group, if there are so many machines. Default 3. */
  readonly copies?: number
  /**
   * How long a machine may be silent. Then its replicas are made anew on the others, if these are enough for all
   * copies. When it answers again, it gets its part of the replicas. 0 or null: never. Default 600,000: ten minutes.
   * A time below the longest election timeout counts as that.
   */
  readonly lostAfterMs?: number | null
}

const founders: Check = (name, value) => {
  if (!Array.isArray(value)) record(name, value)
}

/** Fills in the defaults and checks the options; the servers check theirs. Throws `InvalidOption`. */
export const resolvedShardedServer = (given: ShardedServerOptions) => {
  const names = without(kvServerNames(), ['id', 'network', 'storage'])
  const options = known(given, [...names, 'host', 'machines', 'copies', 'lostAfterMs'], { advice: serverAdvice })
  const resolved = withDefaults(
    { copies: 3, lostAfterMs: 600_000, maxCommandBytes: defaultTuning.maxCommandBytes, scheduler: defaultClock },
    options,
  )
  const { host, machines, copies, lostAfterMs } = resolved
  check(
    { host, machines, copies, lostAfterMs, scheduler: resolved.scheduler },
    { host: having('group', 'groups', 'remove'), machines: founders, copies: whole(), lostAfterMs: orNull(whole(0)), scheduler },
  )
  // A machine that answers is silent between two heartbeats too.
  const { max } = resolved.electionTimeoutMs ?? defaultTuning.electionTimeoutMs
  return {
    ...withClock(resolved),
    silentAfterMs: Math.max(2_000, 2 * max),
    lostAfterMs: lostAfterMs === null || lostAfterMs === 0 ? null : Math.max(lostAfterMs, max),
  }
}
