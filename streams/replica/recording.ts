import { join } from 'node:path'
import { EMPTY, type Observable } from 'rxjs'
import { flightRecorder } from './recorder/flightRecorder.js'
import { filesIn } from './recorder/ring.js'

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
export const recordingIn = (data: string, recorderBytes: number | undefined, quotaBytes?: number | null): Recording => {
  const quota = quotaBytes ?? Infinity
  const directory = join(data, 'steps')
  const maxBytes = recorderBytes ?? Math.max(leastBytes, Math.min(usualBytes, Math.floor(quota / 8)))
  return { directory: maxBytes === 0 ? null : directory, maxBytes, countedBytes: () => Math.min(bytesIn(directory), maxBytes, quota / 2) }
}

/** Records the steps of a server until it stops. Emits the recorder's warnings. */
export const recorded = (
  server: Parameters<typeof flightRecorder>[0],
  { directory, maxBytes, failure$ = EMPTY }: Recording & { readonly failure$?: Observable<string> | undefined },
  build?: string,
): Observable<string> =>
  directory === null ? EMPTY : flightRecorder(server, { directory, maxBytes, failure$, ...(build !== undefined && { build }) })

/** The recorder itself reports a directory that cannot be used. */
const bytesIn = (directory: string): number => {
  try {
    return filesIn(directory).reduce((sum, { bytes }) => sum + bytes, 0)
  } catch {
    return 0
  }
}
