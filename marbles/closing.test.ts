import { describe, expect, it } from '@jest/globals'
import { AsyncSubject, BehaviorSubject, defer, delay, ignoreElements, noop, of, Subject, tap, timer } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { closing } from '../streams/server/calls/closing.js'
import { noHolding } from '../streams/server/lead/holding.js'
import { Conditions } from '../streams/server/life/conditions.js'
import { LeaderWork } from '../streams/server/life/leaderWork.js'
import { type StoreClosing, storeClosing } from '../streams/products/store/closing.js'
import { Runs } from '../streams/products/store/jobs/runs.js'
import { follower, leader } from '../test/raft/servers.js'

/* `close()` is called in frame 1. Each letter is the beginning of a stage, and the stages themselves are stand-ins. */

const expectStages = (marbles: string, closeOf: (begin: (stage: string) => void, scheduler: TestScheduler) => () => unknown): void => {
  const scheduler = new TestScheduler((actual, expected) => expect(actual).toEqual(expected))
  scheduler.run(({ expectObservable }) => {
    const stage$ = new Subject<string>()
    const close = closeOf((stage) => stage$.next(stage), scheduler)
    timer(1).subscribe(close)
    expectObservable(stage$).toBe(marbles)
  })
}

const electionTimeoutMs = { min: 5, max: 10 }

describe('a server finishes the work (w), drains, hands over (h), lingers (l), and closes its storage (s)', () => {
  it.each([
    ['in this order', '-w---h--l--s', {}],
    ['and a follower has nothing to hand over', '-w---l--s', { server: follower() }],
    ['also if a proposal never ends', '-w---------h--l--s', { busyUntil: Infinity }],
    ['also if the hand-over does not end in time', '-w---h---------s', { transferMs: 99 }],
    ['and a lag gives the hand-over more time', '-w---h 15ms s', { server: { ...leader(), lagMs: 1 }, transferMs: 99 }],
    ['but not beyond the deadline', '-w---h 5015ms s', { server: { ...leader(), lagMs: 5_000 }, transferMs: 9_999 }],
  ])('%s', (_, marbles, different) => {
    const { server, busyUntil, transferMs } = { server: leader(), busyUntil: 5, transferMs: 3, ...different }
    expectStages(marbles, (begin, scheduler) => {
      const stage = (name: string, ms: number) => () => (begin(name), timer(ms))
      const calls = { counts: () => ({ pending: Number(scheduler.now() < busyUntil) }) }
      const clients = { proposals: calls, reads: calls, transfers: { transfer: stage('h', transferMs) } }
      const work = new LeaderWork()
      work.run(of(1), (_, closing$) => closing$.pipe(tap(() => begin('w')))).subscribe()
      const config = {
        conditions: new Conditions(),
        state$: { value: server },
        wiring: { linger: stage('l', 3) },
        tuning: { electionTimeoutMs },
        scheduler,
      }
      const leaver = { ...config, work, holding: noHolding }
      return closing(config as never, { clients, leaver, lifecycle: { close: () => begin('s') } } as never).close
    })
  })
})

describe('a store begins (c), lets runs end, stops its jobs (j), drains, closes its server (s), and stops (x) after its last upload', () => {
  it.each([
    ['in this order', '-c--j---s-----x', {}],
    ['also if a run never ends', '-c-----j-s-----x', { runMs: 99 }],
    ['also if a command never ends', '-c--j------------s-----x', { busyUntil: Infinity }],
    ['unless it is killed during the upload', '-c--j---s---x', { killAt: 12 }],
  ])('%s', (_, marbles, different) => {
    const { runMs, busyUntil, killAt } = { runMs: 4, busyUntil: 8, killAt: 99, ...different }
    expectStages(marbles, (begin, scheduler) => {
      const [runs, work, conditions, stopped$] = [new Runs(), new LeaderWork(), new Conditions(), new AsyncSubject()]
      timer(runMs).pipe(runs.counted(noop)).subscribe()
      const store = { drainMs: 6, runsEnded$: runs.ended$, commandsEnded$: defer(() => closer.commandsEnded$) }
      const config = { conditions, state$: { value: follower() }, wiring: { store }, tuning: { electionTimeoutMs }, scheduler }
      const idle = { counts: () => ({ pending: 0 }) }
      const server = closing(
        config as never,
        {
          clients: { proposals: idle, reads: idle },
          leaver: { ...config, work, holding: noHolding },
          lifecycle: { close: () => (begin('s'), timer(3).subscribe(stopped$)) },
        } as never,
      )
      const raft = { leader$: of('n1'), stopped$, close: server.close, kill: noop }
      const closer: StoreClosing = storeClosing(
        { electionTimeoutMs, scheduler },
        { onClose: () => begin('c'), afterStop$: stopped$.pipe(delay(3), ignoreElements()) },
        {
          replicated: { raft: raft as never, work, conditions },
          jobs: { resign: () => begin('j') },
          commands: { isClosing$: new BehaviorSubject(false), isBusy: () => scheduler.now() < busyUntil },
        },
      )
      timer(killAt).subscribe(closer.kill)
      return () => closer.close().subscribe(() => begin('x'))
    })
  })
})
