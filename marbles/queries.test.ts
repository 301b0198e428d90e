import { describe, expect, it } from '@jest/globals'
import { map, type Observable, Subject, switchMap, timer } from 'rxjs'
import { type RunHelpers, TestScheduler } from 'rxjs/testing'
import { z } from 'zod'
import type { Ask } from '../src/products/store/page/messages.js'
import { parseQueryKey, queryKey, refuseQuery } from '../src/products/store/query/results.js'
import { connectStore, type PageSocket, query, type QueryResult, remoteQueries, slice, type StateOf, table } from '../streams/store.js'

/*
 * `query$` of a page. The rows of a diagram:
 *
 *   server   w  welcomes the page      1 2  sends this title      n  says no       x  the connection breaks
 *   asks     a  the page follows a     A    it leaves a           h  it shows the hash of what it has
 *   result   l  Loading                1 2  Live, this title      s  Stored        r  Refused
 */

const notes = slice({
  name: 'notes',
  initial: table<{ title: string }>(),
  reducers: (reducer) => ({ renamed: reducer(z.string(), (draft, title) => draft.set('a', { title })) }),
})

// eslint-disable-next-line @typescript-eslint/no-unused-vars -- a page has only the type of the queries
const queries = { note: query(z.string(), { select: (state: StateOf<{ notes: typeof notes }>, id) => state.notes.get(id) }) }

const connect = (webSocket: new () => PageSocket) =>
  connectStore({
    url: 'ws://n1',
    slices: { notes },
    queries: remoteQueries<typeof queries>(),
    webSocket,
    reconnectMs: { min: 1, max: 1 },
    random: () => 0,
  })

const letterOf = (result: QueryResult<{ readonly title: string } | undefined>): string =>
  result._tag === 'Live' ? result.value!.title : result._tag[0]!.toLowerCase()

/** A server that answers the last query that it was asked for, when the diagram says so. */
const scriptedServer = (letter$: Observable<string>, asks$: Subject<string>): new () => PageSocket => {
  const listeners = new Map<string, (event: never) => void>()
  const say = (message: unknown): void => listeners.get('message')?.({ data: JSON.stringify(message) } as never)
  let [id, index, hasSnapshot] = ['', 0, false]
  const send = (result: unknown): void => {
    const [key, place] = [queryKey('note', id), { index: ++index, term: 0 }]
    const change = { place, batch: { session: 0, serial: 0 }, patches: [{ op: 'add', path: [key], value: result }] }
    if (hasSnapshot) return say({ _tag: 'Changes', changes: [change] })
    hasSnapshot = true
    say({ _tag: 'Snapshot', history: 'h', appliedIndex: index, version: 1, place, reduced: null, hasSession: true, parts: 1 })
    say({ [key]: result })
  }
  letter$.subscribe((letter) => {
    if (letter === 'x') return listeners.get('error')?.(undefined as never)
    if (letter === 'n') return send(refuseQuery('Denied', 'no'))
    if (letter !== 'w')
      return send({ value: { title: letter }, sources: [{ at: [], search: { table: ['notes'], method: 'get', args: [id] } }] })
    hasSnapshot = false
    say({
      _tag: 'Welcome',
      heartbeatMs: 10_000,
      maxCommandBytes: 1_000,
      user: null,
      isResumed: false,
      isRolledBack: false,
      queries: { maxQueries: 9, maxKeyLength: 99 },
    })
  })
  return class implements PageSocket {
    close = () => listeners.clear()
    addEventListener = (type: string, listener: (event: never) => void) => void listeners.set(type, listener)
    send = (text: string) => {
      if (!text.includes('"Ask"')) return
      const { query: key, wants, hash } = JSON.parse(text) as Ask
      const asked = parseQueryKey(key)!.args as string
      if (wants === 'Spare') return // The page still follows it, if there is room.
      if (wants === 'Result') id = asked
      asks$.next(wants !== 'Result' ? asked.toUpperCase() : hash === undefined ? asked : 'h')
    }
  }
}

const diagram = (
  { server, asks }: Record<'server' | 'asks', string>,
  draw: (page: ReturnType<typeof connect>, helpers: RunHelpers & { readonly shown: (id: string) => Observable<string> }) => void,
): void =>
  new TestScheduler((actual, expected) => expect(actual).toEqual(expected)).run((helpers) => {
    const asks$ = new Subject<string>()
    const page = connect(scriptedServer(helpers.hot(server), asks$))
    helpers.expectObservable(asks$).toBe(asks)
    draw(page, { ...helpers, shown: (id) => page.query$('note', id).pipe(map(letterOf)) })
    timer(2_000).subscribe(() => void page.close())
  })

describe('query$', () => {
  it('is cold: a subscription asks the server, and emits `Loading` until the value comes', () => {
    const server = '-w-----1--2--'
    const during = '----^-------!'
    const asks = '  ----a------- 1s A'
    const result = '----l--1--2--'
    diagram({ server, asks }, (_, { expectObservable, shown }) => expectObservable(shown('a'), during).toBe(result))
  })

  it('gives a second subscriber the present value at once, and asks no second time', () => {
    const server = '-w-1----2---'
    const first = ' ^------!'
    const second = '-----^-----!'
    const asks = '  -a--------- 1s A'
    const hers = '  l--1--------'
    const his = '   -----1--2---'
    diagram({ server, asks }, (_, { expectObservable, shown }) => {
      expectObservable(shown('a'), first).toBe(hers)
      expectObservable(shown('a'), second).toBe(his)
    })
  })

  it('follows an id with `switchMap`, and has the former one at once for a second', () => {
    const ids = '   a----b----a--'
    const during = '^------------!'
    const server = '-w-1---2-----'
    const asks = '  -a---b----a 999ms B--A'
    const result = 'l--1-l-2--1--'
    diagram({ server, asks }, (_, { expectObservable, hot, shown }) =>
      expectObservable(hot(ids).pipe(switchMap(shown)), during).toBe(result),
    )
  })

  it('emits a refusal as a value, and goes on when the right returns', () => {
    const server = '-w-1--n--2'
    const asks = '  -a--------'
    const result = 'l--1--r--2 1990ms |'
    diagram({ server, asks }, (_, { expectObservable, shown }) => expectObservable(shown('a')).toBe(result))
  })

  it('keeps its value as `Stored` while the page is offline, and shows the next server its hash', () => {
    const server = '-w-1--x--w-2'
    const asks = '  -a-------h--'
    const result = 'l--1--s----2 1988ms |'
    diagram({ server, asks }, (_, { expectObservable, shown }) => expectObservable(shown('a')).toBe(result))
  })

  it('shows a pending command at once, and keeps it on top of a value that comes', () => {
    const server = '-w-1----2-'
    const rename = '------9---'
    const asks = '  -a--------'
    const titles = 'l--1--9--- 1990ms |'
    diagram({ server, asks }, (page, { expectObservable, hot, shown }) => {
      hot(rename).subscribe((title) => void page.dispatch(notes.renamed(title)))
      expectObservable(shown('a')).toBe(titles)
    })
  })
})
