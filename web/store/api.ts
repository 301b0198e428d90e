import { useEffect, useState } from 'preact/hooks'
import { catchError, defer, map, Observable, of, repeat, scan, takeWhile, timeout } from 'rxjs'
import { sseReader } from '../../streams/base/http/sse.js'
import {
  type FeedPage,
  maxShownCommands,
  type Overview,
  type Part,
  type Path,
  type SearchEvent,
} from '../../streams/replica/admin/dashboard.js'
import { messageOf } from '../dashboard/message.js'
import { authorization } from './token.js'

/* The page polls, because a browser has only six connections to a server, and a stream would hold one for each tab. */

const pollMs = 1_000
const timeoutMs = 10_000
/** The command answers from its memory, so its silence shows soon. */
const overviewMs = 6_000
const maxEventLength = 32 << 20

export type Query = Readonly<Record<string, string>>

/** The status is 0 if there was no answer. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message)
  }
}

const refusalOf = (error: unknown): Refusal =>
  error instanceof Refusal ? error : new Refusal(0, 'The command “rxraft dashboard” does not answer.')

/** Unsubscribing hangs up. */
const request = <A>(route: string, query: Query, read: (response: Response, emit: (value: A) => void) => Promise<void>): Observable<A> =>
  new Observable((subscriber) => {
    const leaving = new AbortController()
    fetch(`api/${route}?${new URLSearchParams(query)}`, { headers: authorization(), signal: leaving.signal })
      .then(async (response) => {
        if (!response.ok) throw new Refusal(response.status, await messageOf(response))
        await read(response, (value) => subscriber.next(value))
        subscriber.complete()
      })
      .catch((error: unknown) => subscriber.error(error))
    return () => leaving.abort()
  })

const get = <A>(route: string, query: Query, withinMs = timeoutMs): Observable<A | Refusal> =>
  request<A>(route, query, async (response, emit) => emit((await response.json()) as A)).pipe(
    timeout(withinMs),
    catchError((error: unknown) => of(refusalOf(error))),
  )

interface Heard {
  /** The last one stays while there is a refusal. */
  readonly overview: Overview | null
  readonly refusal: Refusal | null
}

export const overview$: Observable<Heard> = get<Overview>('overview', {}, overviewMs).pipe(
  repeat({ delay: pollMs }),
  scan<Overview | Refusal, Heard>(
    ({ overview }, answer) => (answer instanceof Refusal ? { overview, refusal: answer } : { overview: answer, refusal: null }),
    {
      overview: null,
      refusal: null,
    },
  ),
)

/** The newest commands that pass a filter. */
export const commandsWith = (filter: string): Observable<FeedPage> =>
  defer(() => {
    let shown: FeedPage = { items: [], last: 0, problem: null }
    const join = (answer: FeedPage | Refusal): FeedPage =>
      answer instanceof Refusal
        ? { ...shown, problem: answer.message }
        : { ...answer, items: [...answer.items, ...shown.items].slice(0, maxShownCommands) }
    return defer(() => get<FeedPage>('commands', { filter, after: String(shown.last) })).pipe(
      map((answer) => (shown = join(answer))),
      repeat({ delay: pollMs }),
    )
  })

/** A read may try several replicas in turn, and is repeated while none answers or no leader confirms it. */
export const partAt = (path: Path, range: Query = {}): Observable<Part | Refusal> =>
  get<Part>('state', { path: JSON.stringify(path), ...range }, 6 * timeoutMs).pipe(
    repeat({ delay: 2 * pollMs }),
    takeWhile((answer) => (answer instanceof Refusal ? [0, 429, 503].includes(answer.status) : answer.isStale), true),
  )

export const historyOf = (path: Path, before: string | null): Observable<SearchEvent> =>
  request<SearchEvent>('history', { path: JSON.stringify(path), ...(before !== null && { before }) }, async ({ body }, emit) => {
    const read = sseReader(maxEventLength)
    const reader = body!.pipeThrough(new TextDecoderStream()).getReader()
    for (let piece = await reader.read(); !piece.done; piece = await reader.read())
      for (const { data } of read(piece.value)) emit(JSON.parse(data) as SearchEvent)
  }).pipe(catchError((error: unknown) => of<SearchEvent>({ _tag: 'Failed', message: refusalOf(error).message })))

/** The last value of a stream, which is made anew when an input changes. Null before the first value. */
export const useLatest = <A>(create: () => Observable<A>, inputs: ReadonlyArray<unknown>): A | null => {
  const [latest, setLatest] = useState<A | null>(null)
  useEffect(() => {
    const subscription = create().subscribe(setLatest)
    return () => subscription.unsubscribe()
  }, inputs)
  return latest
}
