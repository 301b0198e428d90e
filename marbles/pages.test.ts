import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, map, mergeMap, type Observable, Subject, timer } from 'rxjs'
import { type RunHelpers, TestScheduler } from 'rxjs/testing'
import type { Response } from '../src/products/store/dispatch/outbox.js'
import { failed, initialServerState, type ServerEvent, stepServer } from '../src/products/store/page/server.js'
import { transitions } from '../streams/base/rx/transitions.js'
import { Outbox } from '../streams/products/store/dispatch/outbox.js'
import { ServerConnection } from '../streams/products/store/page/connection.js'
import { StorageTasks } from '../streams/products/store/page/offline/storageTasks.js'
import type { PageSocket } from '../streams/products/store/page/options.js'
import { loadingState } from '../streams/products/store/page/pageState.js'
import { RootReducer } from '../src/products/store/reduce/rootReducer.js'
import { counter } from '../test/products/store/cluster.js'

const rootReducer = new RootReducer({ counter })

/** Runs a diagram. `row` makes a subject that must emit as it is drawn. */
const diagram = (draw: (helpers: RunHelpers & { scheduler: TestScheduler; row: (marbles: string) => Subject<string> }) => void): void => {
  const scheduler = new TestScheduler((actual, expected) => expect(actual).toEqual(expected))
  scheduler.run((helpers) => {
    const row = (marbles: string): Subject<string> => {
      const row$ = new Subject<string>()
      helpers.expectObservable(row$).toBe(marbles)
      return row$
    }
    draw({ ...helpers, scheduler, row })
  })
}

describe('the outbox', () => {
  const refused = { _tag: 'Refused', at: 0, message: 'no' } as const
  const answers: Readonly<Record<string, Response>> = {
    s: { result: { _tag: 'Registered', session: 1 }, mayBeApplied: false },
    k: { result: { _tag: 'Reduced', index: 2, problems: [] }, mayBeApplied: false },
    n: { result: refused, mayBeApplied: false },
    u: { result: refused, mayBeApplied: true },
    f: { result: { _tag: 'Fenced' }, mayBeApplied: true },
  }

  /** It sends S for a session, and the first serial of each batch. A command ends okay, with a no, or unknown. */
  const expectOutbox = (rows: Record<'adds' | 'sent' | 'back' | 'ends', string> & { version?: string }) =>
    diagram(({ hot, row, scheduler }) => {
      const [sent$, ends$, back$] = [row(rows.sent), row(rows.ends), hot(rows.back, answers)]
      const replica$ = new BehaviorSubject({ version: 1 })
      const box = new Outbox({
        execute: (_entry, _track, batch) => (sent$.next(String(batch?.id.first ?? 'S')), back$),
        replica$,
        hasAppliedBatch: () => false,
        rootReducer,
        scheduler,
        maxPending: 9,
        maxCommandBytes: () => 1_000,
      })
      box.run$.subscribe()
      hot(rows.adds)
        .pipe(mergeMap(() => box.add(rootReducer.validate(counter.added(1))).progress$))
        .subscribe(({ _tag }) => ends$.next({ Reduced: 'k', Refused: 'n', Indeterminate: 'u' }[_tag as string] ?? _tag))
      hot(rows.version ?? '').subscribe((version) => replica$.next({ version: Number(version) }))
    })

  it('opens a session, and has one batch in flight while the next one gathers', () =>
    expectOutbox({
      adds: '-a---b-c--------',
      sent: '-S-0-----1------',
      back: '---s-----k--k---',
      ends: '---------k--(kk)',
    }))

  it('waits for the next state if a page drops its own while commands gather', () =>
    expectOutbox({
      adds: '   -a--------',
      version: '-0---1----',
      sent: '   -----S-0--',
      back: '   -------s-k',
      ends: '   ---------k',
    }))

  it('gives a fenced batch new serials, and then ends only the refused command', () =>
    expectOutbox({
      adds: '-ab----------',
      sent: '-S-0--2--4---',
      back: '---s--f--n--k',
      ends: '---------n--k',
    }))

  it('gives up a batch and its session if an older server refuses a retry', () =>
    expectOutbox({
      adds: '-ab--------c',
      sent: '-S-0-------S',
      back: '---s--u-----',
      ends: '------(uu)--',
    }))
})

describe("a page's end of a connection", () => {
  const welcome = { _tag: 'Welcome', heartbeatMs: 2, maxCommandBytes: 1_000, user: null, isResumed: false, isRolledBack: false }
  const snapshot = { _tag: 'Snapshot', history: 'h', appliedIndex: 1, version: 1, place: null, reduced: null, hasSession: true, parts: 1 }
  const messages: Readonly<Record<string, unknown>> = {
    w: welcome,
    r: { ...welcome, isRolledBack: true },
    s: snapshot,
    o: { ...snapshot, history: 'other' },
    p: { counter: 0 },
    h: { _tag: 'Alive' },
    a: { _tag: 'Answer', isUnsure: false, result: { _tag: 'Reduced', index: 2, problems: [null] } },
    c: { _tag: 'Changes', changes: [{ place: { index: 2, term: 1 }, batch: { session: 1, serial: 0 }, patches: [] }] },
  }

  /**
   * The page proposes (P) one write until it is okay. It is Connecting, Following or Waiting. x is an error.
   */
  const expectPage = (rows: Record<'hears' | 'state' | 'write', string>) =>
    diagram(({ hot, row, scheduler, expectObservable }) => {
      const write$ = row(rows.write)
      const listeners = new Map<string, (event: never) => void>()
      hot(rows.hears).subscribe((letter) =>
        listeners.get(letter === 'x' ? 'error' : 'message')?.({ data: JSON.stringify(messages[letter]) } as never),
      )
      class Socket implements PageSocket {
        send = () => write$.next('P')
        close = () => listeners.clear()
        addEventListener = (type: string, listener: (event: never) => void) => void listeners.set(type, listener)
      }
      const connection = new ServerConnection({
        ...{ urls: ['ws://n1'], webSocket: Socket, token: null, connectTimeoutMs: 8, reconnectMs: { min: 2, max: 2 }, random: () => 0 },
        ...{
          page$: new BehaviorSubject(loadingState(rootReducer.initial)),
          rootReducer,
          scheduler,
          inherits: false,
          countPending: () => 0,
          onOtherUser: () => undefined,
          persistBatch: () => timer(0).pipe(map(() => null)),
        },
      })
      expectObservable(connection.run$, `^ ${rows.hears.length}ms !`).toBe('')
      expectObservable(connection.connection$.pipe(map(({ _tag }) => _tag[0]))).toBe(rows.state)
      connection.execute({ _tag: 'Register' }).subscribe(() => write$.next('k'))
    })

  it('follows after the welcome, the snapshot and its part, and holds an answer until its change has come', () =>
    expectPage({
      hears: '-w-sp--a--c---h--------',
      state: 'C---F---------------W-C',
      write: '----P-----k------------',
    }))

  it('leaves a server that sends heartbeats and no welcome, and a socket at its error', () =>
    expectPage({
      hears: '-h-h-h-h----x--',
      state: 'C-------W-C-W-C',
      write: '---------------',
    }))

  it('asks the next server if only heartbeats follow the answer', () =>
    expectPage({
      hears: '-wsp-a-h-h----wsp-ca',
      state: 'C--F-------W-C--F---',
      write: '---P------------P--k',
    }))

  it('refuses a snapshot from before its write, and takes one of another history', () =>
    expectPage({
      hears: '-wsp-ca-x--wsp--wop',
      state: 'C--F----W-C--W-C--F',
      write: '---P--k------------',
    }))

  it('takes it if a majority confirms that the log was rolled back', () =>
    expectPage({
      hears: '-wsp-ca-x--rsp',
      state: 'C--F----W-C--F',
      write: '---P--k-------',
    }))
})

describe("a server's end of a connection", () => {
  const events: Readonly<Record<string, ServerEvent<{ readonly id: string }>>> = {
    h: { _tag: 'Hello', format: 1, token: null, session: null, has: null, proof: null, slices: [], logFormat: 6, inherits: false },
    g: { _tag: 'Granted', user: { id: 'ann' } },
    o: { _tag: 'Granted', user: { id: 'other' } },
    c: { _tag: 'CaughtUp', log: 'Same' },
    p: { _tag: 'Propose', entry: { _tag: 'Register' }, proof: null, isRetry: false },
    a: { _tag: 'Answer', result: { _tag: 'Fenced' }, isUnsure: false },
    b: { _tag: 'Heard' },
    t: { _tag: 'HeartbeatDue' },
    x: failed('noMajority'),
  }
  const effects = {
    A: 'Authenticate',
    C: 'CatchUp',
    W: 'Admit',
    R: 'Renew',
    P: 'Propose',
    S: 'Send',
    I: 'Ping',
    X: 'Close',
    T: 'Terminate',
  }

  const expectServer = (rows: Record<'gets' | 'does', string>) =>
    diagram(({ hot, expectObservable }) => {
      const effect$ = hot(rows.gets, events).pipe(
        transitions(stepServer<{ readonly id: string }>, initialServerState),
        mergeMap(([, all]) => all.map(({ _tag }) => _tag)),
      )
      expectObservable(effect$).toBe(rows.does, effects)
    })

  it('authenticates, catches up, admits, and takes one proposal at a time', () =>
    expectServer({
      gets: '-h-g-c-p-a-p-p-a',
      does: '-A-C-W-P-S-P-X--',
    }))

  it('renews the rights of its user, and closes at another one', () =>
    expectServer({
      gets: '-h-g-c-g-o',
      does: '-A-C-W-R-X',
    }))

  it('sends heartbeats only after the welcome, and ends a page that sends no byte between two', () =>
    expectServer({
      gets: '-h-g-t-b-c-t-----t',
      does: '-A-C-I---W-(IS)--T',
    }))

  it('closes without a majority, and waits one heartbeat for the handshake', () =>
    expectServer({
      gets: '-h-g-c-x-b-t',
      does: '-A-C-W-X---T',
    }))
})

describe("a tab's storage", () => {
  /** Each task takes four frames: Open, Save or Reopen. */
  const expectStorage = (rows: Record<'flush' | 'tasks' | 'ended', string>, failing = -1) =>
    diagram(({ hot, cold, row, scheduler }) => {
      const [tasks$, ended$] = [row(rows.tasks), row(rows.ended)]
      let count = 0
      const run = (task: string): Observable<unknown> => (tasks$.next(task[0]!), cold(count++ === failing ? '----#' : '----(k|)'))
      const flush$ = hot(rows.flush)
      scheduler.schedule(() => {
        const tasks = new StorageTasks(run, scheduler)
        flush$.subscribe((name) => tasks.flush(() => ended$.next(name)))
      })
    })

  it('answers a flush after a save that began later', () =>
    expectStorage({
      flush: '-----a-bc-------',
      tasks: 'O----S---S------',
      ended: '---------a---(bc)',
    }))

  it('answers at once while the database is broken, and saves when it is open again', () =>
    expectStorage(
      {
        flush: '-----a------b',
        tasks: 'O----S--- 250ms R---S',
        ended: '---------a--b',
      },
      1,
    ))
})
