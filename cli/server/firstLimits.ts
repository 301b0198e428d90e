import type { KvLimits } from '../../src/products/kv/index.js'
import { defaultLimits, unlimited } from '../../src/products/kv/limits.js'
import { defaultSnapshots, type SnapshotOptions } from '../../streams/sinks/snapshotPolicy.js'
import { size } from '../view/format.js'
import type { Memory } from './memory.js'

const MiB = 2 ** 20
const within = (low: number, bytes: number, high: number): number => Math.floor(Math.min(Math.max(low, bytes), high))

/** What a server takes before it has any key: code, requests in flight and the end of its log. */
const idle: Memory = { heap: 64 * MiB, total: 128 * MiB }

/**
 * The bytes for keys and history, as the store counts them. Small keys take 1.7 times as much of the heap. Outside of
 * it, values are also in the log and in snapshots for a while.
 */
const budgetOf = ({ heap, total }: Memory): number => Math.min((heap - idle.heap) / 1.7, (total - idle.total) / 4)

/**
 * The limits with which a new store begins, where a server has this memory for so many groups. Only the quota limits a
 * store on the disk. History stays until a client compacts it, or until it reaches its limit.
 */
export const firstLimits = (isOnDisk: boolean, memory: Memory, groups = 1): Partial<KvLimits> => {
  const budget = budgetOf(memory)
  return {
    // The ports bound whole requests.
    maxKeyBytes: 3 * MiB,
    maxValueBytes: 3 * MiB,
    maxLiveBytes: isOnDisk ? unlimited : within(4 * MiB, (budget / groups) * (2 / 3), 8192 * MiB),
    maxHistoryRevisions: unlimited,
    maxHistoryBytes: isOnDisk ? unlimited : within(MiB, budget / groups / 6, 1024 * MiB),
    // These are in memory with any store.
    maxAnswerBytes: within(4 * MiB, budget / 16, defaultLimits.maxAnswerBytes),
    maxLeases: within(10_000, budget / 2_048, defaultLimits.maxLeases),
  }
}

/**
 * The end of each log is in memory too. With little of it, a store in memory is small, and takes its snapshots sooner.
 * Otherwise the defaults stay, which let a large store take fewer.
 */
export const snapshotsFor = (memory: Memory, groups: number): Pick<SnapshotOptions, 'everyEntries' | 'everyBytes'> => {
  const everyBytes = within(4 * MiB, budgetOf(memory) / groups, Infinity)
  return everyBytes < defaultSnapshots.everyBytes ? { everyBytes, everyEntries: Math.floor(everyBytes / 1_024) } : {}
}

/** A sentence if a server cannot hold what the limits of its groups allow in memory; null if it can. */
export const tooLittleMemory = (memory: Memory, limits: ReadonlyArray<KvLimits>): string | null => {
  const allowed = limits.reduce((sum, { maxLiveBytes, maxHistoryBytes }) => sum + maxLiveBytes + maxHistoryBytes, 0)
  const budget = Math.max(0, budgetOf(memory))
  return allowed <= budget
    ? null
    : `The limits of the store allow ${allowed >= unlimited ? 'any amount' : size(allowed)} of keys and history here, and this server has memory for about ${size(budget)}. ` +
        'It may be killed before it refuses a write: lower them with `rxraft limits`, give it more memory or a larger ' +
        '--max-old-space-size, or use --state disk.'
}
