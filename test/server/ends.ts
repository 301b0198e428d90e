import { afterEach, beforeEach } from '@jest/globals'
import { config, type Observable } from 'rxjs'
import { seen, type Server } from './cluster.js'

/** Call it in a file to fail any of its tests at an unhandled error, because such an error would end a program. */
export const failOnUnhandledErrors = (): { readonly take: () => Promise<ReadonlyArray<unknown>> } => {
  let unhandled: unknown[] = []
  /** RxJS reports them in a separate timeout. */
  const reported = () => new Promise((resolve) => setTimeout(resolve))
  beforeEach(() => {
    config.onUnhandledError = (error) => unhandled.push(error)
  })
  afterEach(async () => {
    await reported()
    config.onUnhandledError = null
    if (unhandled.length > 0) throw unhandled[0]
  })
  return {
    /** The errors so far, for tests that expect some. */
    take: async () => {
      await reported()
      const taken = unhandled
      unhandled = []
      return taken
    },
  }
}

export const streamsOf = (server: Server): ReadonlyArray<Observable<unknown>> => [
  server.state$,
  server.role$,
  server.leader$,
  server.apply$,
  server.rejected$,
  server.metrics$,
  server.inspect$,
  server.stopped$,
]

/** The end of each stream, for early and late subscribers. A late one of `apply$` would first read the log. */
export const ends = (watched: ReadonlyArray<ReadonlyArray<unknown>>, server: Server): ReadonlyArray<unknown> => {
  const late = streamsOf(server).filter((stream$) => stream$ !== server.apply$)
  return [...watched, ...late.map((stream$) => seen(stream$))].map((values) => values.at(-1))
}
export const allComplete = Array.from({ length: 15 }, () => '|')
