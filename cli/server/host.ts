import { exit } from 'node:process'
import {
  catchError,
  combineLatest,
  concat,
  firstValueFrom,
  forkJoin,
  ignoreElements,
  merge,
  mergeMap,
  type Observable,
  of,
  race,
  ReplaySubject,
  Subscription,
  throwError,
  timer,
} from 'rxjs'
import type { Io } from '../io.js'
import { done, type Outcome, refused } from '../outcome.js'
import { refusedBy, type CommandError, expected } from '../commandError.js'
import type { LogFormat } from '../view/logLine.js'
import type { ViewEvent } from '../view/reduce.js'
import { happened } from '../view/serverEvents.js'
import { show } from '../view/show.js'
import { serving, type Serving, type Setup } from './serving.js'

export interface Hosting {
  readonly title: string
  /** A command to try in another terminal. */
  readonly hint: string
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
export const host = async ({ title, hint, setups, json, log, io }: Hosting): Promise<Outcome> => {
  const lifetime = new Subscription()
  const interrupted$ = new ReplaySubject<null>(1)
  let interrupts = 0
  const interrupt = (): void => {
    if (++interrupts > 1) exit(130)
    interrupted$.next(null)
  }
  lifetime.add(io.interrupt$.subscribe(interrupt))
  const hosted = setups.map((setup) => hostOne(setup, lifetime))
  try {
    const begun = await firstValueFrom(race(combineLatest(hosted.map(({ serving$ }) => unlessDamaged(serving$))), interrupted$))
    if (begun === null) return done()
    const up = begun.filter((one) => one !== null)
    const servers = up.map(({ id, url }) => ({ server: id, endpoint: url }))
    const events$ = merge(...[...up, ...hosted].map((one) => one.events$))
    if (up.length > 0) lifetime.add(show(events$, { title, hint, servers, at: Date.now() }, { io, json, log, interrupt }))

    const ended = await firstValueFrom(race(interrupted$, forkJoin(hosted.map(({ ended$ }) => ended$))))
    const failure = ended?.find((one) => one !== null)
    if (failure) return refused(failure._tag, failure.message)
    await firstValueFrom(race(concat(merge(...up.map((one) => one.stop())), of(null)), timer(stopWithinMs)))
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

const hostOne = (setup: Setup, lifetime: Subscription) => {
  const server = setup.self.id
  const serving$ = new ReplaySubject<Serving>(1)
  lifetime.add(serving(setup).subscribe(serving$))
  /** The error that ended it; null if it was stopped on purpose. */
  const ended$: Observable<CommandError | null> = serving$.pipe(
    ignoreElements(),
    (ended$) => concat(ended$, of(null)),
    catchError((error: unknown) => of(expected(error))),
  )
  const events$ = ended$.pipe(
    mergeMap((failure): ReadonlyArray<ViewEvent> => [
      { _tag: 'RowChanged', server, cells: { role: 'Stopped', leader: null } },
      ...(failure === null ? [] : [happened(server, 'Bad', `stopped: ${failure.message}`)]),
    ]),
  )
  return { serving$, ended$, events$ }
}
