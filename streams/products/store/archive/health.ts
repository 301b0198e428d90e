import { checksumOf } from '../../../../src/products/store/archive/tail.js'
import { unsavedSince, type WriterState } from '../../../../src/products/store/archive/writerState.js'
import { gauge, type MetricFamily } from '../../../server/metrics/metricFamilies.js'
import { positionText } from '../../../server/changes/position.js'

/** The condition of a store's archive, as one replica knows it. */
export interface ArchiveHealth {
  /** The history that this replica writes. It is missing until the replica has a cluster. */
  readonly history?: string
  /** The archive can restore the state up to this position of `changes`. Null until that is known. */
  readonly position: string | null
  /** The age of the oldest change that the archive may lack; 0 if it has all. */
  readonly lagMs: number
  /** Why the archive does not keep its promise; null if it does. */
  readonly problem: string | null
}

/** The most serious failure that lasts. */
export const failureOf = ({ problems: { round, base, retention, forkedHistory } }: WriterState): string | null =>
  round ?? base ?? retention ?? forkedHistory

const delayOf = ({ baseMissingAt, everyMs }: WriterState, lagMs: number): string | null => {
  if (baseMissingAt !== null) return 'The archive waits for a base, without which it cannot restore the latest changes.'
  return lagMs > everyMs + Math.max(everyMs, 1_000) ? 'The archive is behind, because its sink is slow or does not answer.' : null
}

export const archiveHealthOf = (state: WriterState, now: number): ArchiveHealth => {
  const { saved } = state
  const lagMs = Math.max(0, now - unsavedSince(state))
  const position = saved && positionText({ ...saved, part: Infinity, checksum: checksumOf(saved) })
  return { position, lagMs, problem: state.problems.fork ?? failureOf(state) ?? delayOf(state, lagMs) }
}

export const archiveFamilies = ({ lagMs, problem }: ArchiveHealth): ReadonlyArray<MetricFamily> => [
  gauge('archive_lag_seconds', 'The age of the oldest change that the archive may lack.', lagMs / 1_000),
  gauge('archive_failing', '1 while the health names a problem of the archive.', Number(problem !== null)),
]
