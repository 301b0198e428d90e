import { type Codec, naturalOrNull } from './codec.js'
import type { KvLimits } from './limits.js'

/** The order of the limits in logs and snapshots. It must never change. */
const names: ReadonlyArray<keyof KvLimits> = [
  'maxKeyBytes',
  'maxValueBytes',
  'maxTxnOps',
  'maxLiveBytes',
  'maxHistoryRevisions',
  'maxHistoryBytes',
  'maxSessions',
  'maxUnanswered',
  'maxIdempotencyKeys',
  'maxIdempotencyKeyBytes',
  'maxAnswerBytes',
  'maxLeases',
]

const limit = naturalOrNull<number>()

/** All limits, or some of them. */
export const limitsCodec = <L extends Partial<KvLimits>>(): Codec<L> => ({
  write: (writer, limits) => {
    for (const name of names) limit.write(writer, limits[name] ?? null)
  },
  read: (reader) => {
    const limits: Partial<Record<keyof KvLimits, number>> = {}
    for (const name of names) {
      const value = limit.read(reader)
      if (value !== null) limits[name] = value
    }
    return limits as L
  },
})
