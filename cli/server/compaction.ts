import { either } from 'fp-ts'
import type { CompactionPolicy } from '../../streams/products/kv/server/housekeeping.js'
import type { Settings } from '../config/settings.js'
import { type CliOutcome, usage } from '../outcome.js'

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 }

/** The milliseconds of a time as etcd writes it: `1h30m`, or a number of hours. */
const durationOf = (text: string): number =>
  /^\d+$/.test(text)
    ? Number(text) * 3_600_000
    : [...text.matchAll(/([\d.]+)([a-z]+)/g)].reduce((ms, [, n, unit = '']) => ms + Number(n) * (unitMs[unit] ?? 0), 0)

/** The leader looks at least so often, and ten times in the time that it keeps. */
const maxEveryMs = 60_000
/** The leader remembers its last looks, at most so many. */
const maxLooks = 10_000

const everyMsFor = (keepMs: number): number =>
  keepMs === 0 ? maxEveryMs : Math.ceil(Math.max(keepMs / maxLooks, Math.min(keepMs / 10, maxEveryMs)))

/** About 300 years. A longer time keeps as much, and no timer could wait for a part of it. */
const maxKeepMs = 1e13

/** How much history the settings keep; null: all, until a client compacts. As in etcd, a retention of 0s is off. */
export const compactionOf = (settings: Settings): either.Either<CliOutcome, CompactionPolicy | null> => {
  const { autoCompactionMode: mode = 'periodic', autoCompactionRetention: retention = '0', historyRevisions, historyMs = 0 } = settings
  const retentionMs = Math.min(Math.ceil(durationOf(retention)), maxKeepMs)
  if (mode === 'revision' && retentionMs > 0 && !/^\d+$/.test(retention))
    return either.left(
      usage('Configuration', `--auto-compaction-retention is ${retention}: with --auto-compaction-mode revision, say how many revisions.`),
    )
  const keepRevisions = Math.max(historyRevisions ?? 0, mode === 'revision' && retentionMs > 0 ? Number(retention) : 0)
  const keepMs = Math.max(historyMs, mode === 'periodic' ? retentionMs : 0)
  const isOn = keepRevisions > 0 || keepMs > 0 || historyRevisions !== undefined
  return either.right(isOn ? { keepRevisions, keepMs, everyMs: everyMsFor(keepMs) } : null)
}
