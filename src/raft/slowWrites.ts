import type { Condition } from './conditions.js'
import type { NodeId } from './ids.js'
import type { WriteProgress } from './state/writeProgress.js'

/*
 * Notices that the writes of a server are slow, and why. It counts its samples and reads no clock, because a blocked
 * event loop would make every write look slow.
 */

export const sampleEveryMs = 100

/** A write is slow if it lasts from one sample until the second one after it. */
const slowMs = 2 * sampleEveryMs
/** A slow write raises the score, and a fast one lowers it. The condition lasts from `begins` until the score is 0. */
const scores = { begins: 4, max: 8 }
/** The writes count as fast again after 30 seconds without a slow one. */
const maxCalmSamples = 300
/** A busy pool looks free at the sample after each job, which may be every second one. So busy samples weigh more. */
const busyWeight = 2
const poolMargin = 20

export type SlowCause = 'SlowDisk' | 'BusyThreadPool'

export interface Sample extends Pick<WriteProgress, 'written' | 'acknowledged'> {
  /** True if a job that needs no disk has waited for the thread pool since the last sample. */
  readonly isPoolBusy: boolean
}

export interface SlowWrites {
  readonly cause: SlowCause | null
  /** The last write that had been asked for at each of the last two samples. */
  readonly written: readonly [older: number, newer: number]
  /** The last write that has raised the score. */
  readonly counted: number
  readonly score: number
  /** From `-poolMargin` if the pool was free during the slow writes, to `poolMargin` if it was busy. */
  readonly poolScore: number
  readonly calmSamples: number
}

export const noSlowWrites: SlowWrites = { cause: null, written: [0, 0], counted: 0, score: 0, poolScore: 0, calmSamples: 0 }

export const stepSlowWrites = (before: SlowWrites, sample: Sample): SlowWrites => {
  const [older, newer] = before.written
  const scored = sample.acknowledged < older ? afterSlowSample(before, sample) : afterCalmSample(before, sample)
  return { ...scored, written: [newer, sample.written], cause: causeOf(scored) }
}

const afterSlowSample = (before: SlowWrites, { acknowledged, isPoolBusy }: Sample): SlowWrites => ({
  ...before,
  counted: acknowledged + 1,
  score: Math.min(scores.max, before.score + Number(acknowledged >= before.counted)),
  poolScore: Math.max(-poolMargin, Math.min(poolMargin, before.poolScore + (isPoolBusy ? busyWeight : -1))),
  calmSamples: 0,
})

const afterCalmSample = (before: SlowWrites, { acknowledged }: Sample): SlowWrites => {
  const wasFast = acknowledged > before.written[1]
  const score = before.score - Number(wasFast)
  return score <= 0 || before.calmSamples >= maxCalmSamples ? noSlowWrites : { ...before, score, calmSamples: before.calmSamples + 1 }
}

/**
 * A pool that stays busy is named at once, because no further write may end. A named cause changes only by a margin.
 */
const causeOf = ({ cause, score, poolScore }: SlowWrites): SlowCause | null => {
  if (poolScore === poolMargin) return 'BusyThreadPool'
  if (cause !== null) return poolScore === -poolMargin ? 'SlowDisk' : cause
  if (score < scores.begins) return null
  return poolScore > 0 ? 'BusyThreadPool' : 'SlowDisk'
}

/** `SlowDisk` at a replica with a user's own storage. */
export const slowDatabaseCondition = (id: NodeId): Condition => ({
  _tag: 'SlowDisk',
  message: `The database of ${id} takes more than ${slowMs} ms for a write, which slows commands and elections. Check its load, its locks and the connection to it.`,
})

export const slowWritesCondition = (id: NodeId, cause: SlowCause): Condition => ({
  _tag: cause,
  message:
    cause === 'SlowDisk'
      ? `The disk of ${id} takes more than ${slowMs} ms for a write, which slows commands and elections. Check the load and the I/O limits of that volume.`
      : `The writes of ${id} wait for Node's thread pool, which other work such as scrypt or zlib keeps busy. Limit such calls. If cores are idle, you can instead start the process with a larger UV_THREADPOOL_SIZE. Calls that wait for a slow or hung volume fill the pool too, so check the disk if you find no such work.`,
})
