import { describe, expect, it } from '@jest/globals'
import { AsyncSubject, BehaviorSubject, delay, ignoreElements, NEVER, noop, of, Subject, tap, timer } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { closing } from '../streams/raft/server/calls/closing.js'
import { Conditions } from '../streams/raft/server/life/conditions.js'
import { LeaderWork } from '../streams/raft/server/life/leaderWork.js'
import { storeClosing } from '../streams/store/closing.js'
import { Runs } from '../streams/store/jobs/runs.js'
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

describe('a server finishes the work (w), settles, hands over (h), lingers (l), and closes its storage (s)', () => {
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
      const observed = { work }
      const config = {
        conditions: new Conditions(),
        observed,
        state$: { value: server },
        wiring: { linger: stage('l', 3) },
        tuning: { electionTimeoutMs },
        scheduler,
      }
      return closing(config as never, { clients, lifecycle: { close: () => begin('s') } } as never).close
    })
  })
})

describe('a store begins (c), lets runs end, stops its jobs (j), settles, closes its server (s), and stops (x) after its last upload', () => {
  it.each([
    ['in this order', '-c--j---s-----x', {}],
    ['also if a run never ends', '-c-----j-s-----x', { runMs: 99 }],
    ['also if a command never ends', '-c--j------------s-----x', { busyUntil: Infinity }],
    ['unless it is killed during the upload', '-c--j---s---x', { killAt: 12 }],
  ])('%s', (_, marbles, different) => {
    const { runMs, busyUntil, killAt } = { runMs: 4, busyUntil: 8, killAt: 99, ...different }
    expectStages(marbles, (begin, scheduler) => {
      const drainMs = 6
      const runs = new Runs(drainMs, scheduler)
      timer(runMs).pipe(runs.counted(noop)).subscribe()
      const stopped$ = new AsyncSubject()
      const close = () => (begin('s'), timer(3).subscribe(stopped$), stopped$)
      const raft = { role$: NEVER, leader$: of('n1'), stopped$, close, kill: noop }
      const closer = storeClosing(
        { drainMs, electionTimeoutMs, scheduler } as never,
        { onClose: () => begin('c'), afterStop$: stopped$.pipe(delay(3), ignoreElements()) },
        {
          replicated: { raft: raft as never, runs, work: new LeaderWork(), conditions: new Conditions() },
          jobs: { resign: () => begin('j') },
          commands: { isClosing$: new BehaviorSubject(false), isBusy: () => scheduler.now() < busyUntil },
        },
      )
      timer(killAt).subscribe(closer.kill)
      return () => closer.close().subscribe(() => begin('x'))
    })
  })
})
