import { exit } from 'node:process'
import {
  catchError,
  combineLatest,
  concat,
  filter,
  firstValueFrom,
  forkJoin,
  merge,
  type Observable,
  of,
  race,
  ReplaySubject,
  Subject,
  Subscription,
  throwError,
  timer,
} from 'rxjs'
import type { Io } from '../io.js'
import { done, type CliOutcome, refused } from '../outcome.js'
import { refusedBy, expected } from '../commandError.js'
import type { LogFormat } from '../view/logLine.js'
import { show } from '../view/show.js'
import { hostOne } from './hostOne.js'
import type { Serving, Setup } from './serving.js'

export interface Hosting {
  readonly title: string
  /** A command to try in another terminal. */
  readonly hint: string
  /** True if the keys 1 to 9 stop and start the servers in a terminal. */
  readonly hasKeys?: boolean
  readonly setups: ReadonlyArray<Setup>
  readonly json: boolean
  readonly log?: LogFormat | undefined
  readonly io: Io
}

/** The time limit for a server to stop. After it the server is killed; no acknowledged write is lost. */
const stopWithinMs = 10_000

/**
 * Runs servers in this process and shows their events, until the user stops them or the last one has failed. The first
 * interrupt stops them in good order, the second at once.
 */
export const host = async ({ title, hint, hasKeys = false, setups, json, log, io }: Hosting): Promise<CliOutcome> => {
  const lifetime = new Subscription()
  const interrupted$ = new ReplaySubject<null>(1)
  let interrupts = 0
  const interrupt = (): void => {
    if (++interrupts > 1) exit(130)
    interrupted$.next(null)
  }
  lifetime.add(io.interrupt$.subscribe(interrupt))
  const key$ = new Subject<string>()
  const hosted = setups.map((setup, i) => hostOne(setup, key$.pipe(filter((key) => hasKeys && key === String(i + 1))), lifetime))
  try {
    const begun = await firstValueFrom(race(combineLatest(hosted.map(({ serving$ }) => unlessDamaged(serving$))), interrupted$))
    if (begun === null) return done()
    const up = begun.filter((one) => one !== null)
    const servers = up.map(({ id, url }) => ({ server: id, endpoint: url }))
    const events$ = merge(...hosted.map((one) => one.events$))
    const dashboard = setups[0]?.dashboard === false ? undefined : up[0]?.url
    const beginning = { title, hint, dashboard, keys: hasKeys ? Math.min(9, setups.length) : 0, servers, at: Date.now() }
    if (up.length > 0) lifetime.add(show(events$, beginning, { io, json, log, interrupt, onKey: (key) => key$.next(key) }))

    const ended = await firstValueFrom(race(interrupted$, forkJoin(hosted.map(({ ended$ }) => ended$))))
    const failure = ended?.find((one) => one !== null)
    if (failure) return refused(failure._tag, failure.message)
    await firstValueFrom(race(concat(merge(...hosted.map((one) => one.stop())), of(null)), timer(stopWithinMs)))
    return done({ servers: servers.map(({ server }) => server) }, 'Stopped. All data is there again at the next start.\n')
  } catch (error) {
    return refusedBy(error)
  } finally {
    lifetime.unsubscribe()
  }
}

/**
 * Null if the data directory is damaged. That stops only its own server, and the others go on without it. Everything
 * else, such as a port that is taken, is an error.
 */
const unlessDamaged = (serving$: Observable<Serving>): Observable<Serving | null> =>
  serving$.pipe(catchError((error: unknown) => (expected(error)._tag === 'Corrupt' ? of(null) : throwError(() => error))))
