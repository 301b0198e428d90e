import { join } from 'node:path'
import { filesIn } from '../../streams/recorder/ring.js'

/** The flight recorder of a server. */
export interface Recording {
  /** Null: it is off. */
  readonly directory: string | null
  readonly maxBytes: number
  /** The bytes of its files that count for the quota. */
  readonly countedBytes: () => number
}

const [leastBytes, usualBytes] = [1 << 20, 64 << 20]

/** No delete frees the files of the recorder. So they take an eighth of a quota, and never count for more than half. */
export const recordingIn = (data: string, recorderBytes: number | undefined, quotaBytes: number | null | undefined): Recording => {
  const quota = quotaBytes ?? Infinity
  const directory = join(data, 'steps')
  const maxBytes = recorderBytes ?? Math.max(leastBytes, Math.min(usualBytes, Math.floor(quota / 8)))
  return { directory: maxBytes === 0 ? null : directory, maxBytes, countedBytes: () => Math.min(bytesIn(directory), maxBytes, quota / 2) }
}

/** The recorder itself reports a directory that cannot be used. */
const bytesIn = (directory: string): number => {
  try {
    return filesIn(directory).reduce((sum, { bytes }) => sum + bytes, 0)
  } catch {
    return 0
  }
}
