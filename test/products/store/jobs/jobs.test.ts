import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { BehaviorSubject, finalize, NEVER, type Observable, of, retry, share, throwError, timer } from 'rxjs'
import { applyJob, maxSchedules, noJobs } from '../../../../src/products/store/log/jobs.js'
import type { Holder, ScheduleEvent, ScheduleOptions, Tick } from '../../../../streams/store.js'
import { jobLog } from '../../../../streams/products/store/jobs/log.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { last, record } from '../../kv/server/cluster.js'
import { counter, ids, storeCluster } from '../cluster.js'

afterEach(() => void jest.restoreAllMocks())
const warnings = () => jest.spyOn(console, 'warn').mockImplementation(() => undefined).mock.calls

describe('a singleton', () => {
  const holding = () => {
    const cluster = storeCluster({ counter })
    const log: string[] = []
    const holders: Holder[] = []
    for (const store of cluster.startAll())
      store
        .singleton('job', (holder) => {
          holders.push(holder)
          log.push(`${store.id} begins`)
          return NEVER.pipe(finalize(() => log.push(`${store.id} ends`)))
        })
        .subscribe()
    cluster.run(1_000)
    return { cluster, log, holders, first: cluster.leader() }
  }

  it('runs at the leader, and then at the next one with a higher token', () => {
    const { cluster, log, holders, first } = holding()
    cluster.crash(first.id)
    cluster.run(1_000)
    expect(log).toEqual([`${first.id} begins`, `${first.id} ends`, `${cluster.leader().id} begins`])
    expect(holders.map(({ signal }) => signal.aborted)).toEqual([true, false])
    expect(holders[1]!.token).toBeGreaterThan(holders[0]!.token)
  })

  it.each(['close', 'transfer'])('stops before another replica stands for election, at a %s', (how) => {
    const { cluster, log, first } = holding()
    for (const { raft } of cluster.followers()) raft.role$.subscribe((role) => role === 'Candidate' && log.push('election'))
    if (how === 'close') first.close()
    else first.raft.transferLeadership()
    cluster.run(1_000)
    expect(log.slice(1, 3)).toEqual([`${first.id} ends`, 'election'])
  })

  it('stops before a leader that is cut off says that it leads no more', () => {
    const { cluster, log, first } = holding()
    first.raft.role$.subscribe((role) => log.push(role))
    for (const { id } of cluster.followers()) cluster.crash(id)
    cluster.run(2_000)
    expect(log.slice(1, 4)).toEqual(['Leader', `${first.id} ends`, 'Follower'])
  })

  it('emits the values and the error of its work, runs once for a name, and completes with its store', () => {
    const [{ cluster, first }, warned] = [holding(), warnings()]
    const values = record(first.singleton('values', () => of(1, 2)))
    const failing = record(first.singleton('failing', () => throwError(() => new Error('broken'))))
    const twice = record(first.singleton('job', () => NEVER))
    cluster.run(100)
    expect([values.values, values.completed]).toEqual([[1, 2], false])
    expect([failing.error, twice.error].map(String)).toEqual(['Error: broken', expect.stringContaining('runs at this store already')])
    first.kill()
    expect(values.completed).toBe(true)
    expect(warned).toEqual([[expect.stringMatching(/"failing" failed: broken.*retry/)]])
  })

  it('can be shared and retried, and keeps its name meanwhile', () => {
    const [{ cluster, first }, warned] = [holding(), warnings()]
    let runs = 0
    const job$ = first.singleton('shared', () => (++runs < 4 ? throwError(() => new Error('broken')) : NEVER))
    const retried = record(job$.pipe(share(), retry(3)))
    cluster.run(200)
    expect([runs, retried.error, warned.length]).toEqual([4, undefined, 1])
    expect(String(record(job$).error)).toContain('runs at this store already')
  })

  it('that only followers subscribe to is reported once by each', () => {
    const lines: string[] = []
    const cluster = storeCluster({ counter }, { onTrouble: (line) => lines.push(line), snapshots: { everyEntries: 2 } })
    for (const store of cluster.startAll()) store.singleton('held', () => NEVER).subscribe()
    cluster.run(1_000)
    for (const store of cluster.followers()) store.singleton('mail', () => NEVER).subscribe()
    cluster.run(70_000)
    expect(lines).toEqual(Array(2).fill(expect.stringContaining(`"mail" does not run, because the leader, ${cluster.leader().id},`)))
  })
})

describe('a schedule', () => {
  const scheduled = (options: ScheduleOptions, work: (tick: Tick) => Observable<unknown> = () => of(1)) => {
    const warned: string[] = []
    const cluster = storeCluster({ counter }, { snapshots: { everyEntries: 3 }, onTrouble: (line) => void warned.push(line) })
    let behindMs = 0
    Object.assign(cluster.scheduler, { wallNow: () => cluster.scheduler.now() - behindMs })
    const setBack = (ms: number) => (behindMs += ms)
    const ticks: Tick[] = []
    const events: ScheduleEvent[] = []
    const start = (id: string) =>
      cluster
        .start(id)
        .schedule('job', options, (tick) => (ticks.push(tick), work(tick)))
        .subscribe((event) => events.push(event))
    ids.forEach(start)
    const pause = (ms: number) => {
      ids.forEach(cluster.crash)
      cluster.run(ms)
      ids.forEach(start)
    }
    return { cluster, warned, ticks, events, pause, setBack, times: () => ticks.map(({ at }) => at / 1_000) }
  }

  it.each([
    ['last', [10, 20, 50, 60], [{ _tag: 'Missed', at: 40_000, count: 2 }]],
    ['all', [10, 20, 30, 40, 50, 60], []],
    ['skip', [10, 20, 60], [{ _tag: 'Missed', at: 50_000, count: 3 }]],
  ] as const)('with missed: %s, after a stop of all', (missed, expected, reported) => {
    const { cluster, events, pause, times } = scheduled({ everyMs: 10_000, missed })
    cluster.run(25_000)
    pause(32_000)
    cluster.run(5_000)
    expect(times()).toEqual(expected)
    expect(events.filter(({ _tag }) => _tag !== 'Done')).toEqual(reported)
  })

  it.each([
    ['atMostOnce', [false]],
    ['atLeastOnce', [false, true]],
  ] as const)('with runs: %s, when its holder dies in a run', (runs, repeats) => {
    const { cluster, ticks, pause } = scheduled({ everyMs: 10_000, runs }, () => timer(1_000, cluster.scheduler))
    cluster.run(10_500)
    cluster.crash(cluster.leader().id)
    cluster.run(3_000)
    cluster.start(ids.find((id) => cluster.store(id) === undefined)!)
    pause(0)
    cluster.run(3_000)
    expect(ticks.map(({ at, isRepeat }) => [at, isRepeat])).toEqual(repeats.map((isRepeat) => [10_000, isRepeat]))
  })

  it('goes on after a run that failed, and takes its times from `next`', () => {
    const next = (after: number) => [1_500, 1_700].find((at) => at > after) ?? null
    const { cluster, warned, events } = scheduled({ next }, ({ at }) => (at === 1_500 ? throwError(() => new Error('broken')) : of(1)))
    cluster.run(30_000)
    expect(events).toMatchObject([
      { _tag: 'Failed', at: 1_500 },
      { _tag: 'Done', at: 1_700 },
    ])
    expect(warned).toEqual([expect.stringContaining('"job" failed: broken')])
  })

  it.each([
    ['a Date', (ms: number) => new Date(ms)],
    ['an Instant', (ms: number) => Temporal.Instant.fromEpochMilliseconds(ms)],
    ['a ZonedDateTime', (ms: number) => Temporal.Instant.fromEpochMilliseconds(ms).toZonedDateTimeISO('Europe/Berlin')],
  ])('takes %s from `next`', (_, timeOf) => {
    const { cluster, warned, times } = scheduled({ next: (after) => timeOf((Math.floor(after / 10_000) + 1) * 10_000) })
    cluster.run(35_000)
    expect([times(), warned]).toEqual([[10, 20, 30], []])
  })

  it.each([
    ['throws', () => JSON.parse('{') as never, 'JSON'],
    ['gives no later time', (after: number) => after, 'it gave 30000'],
    ['gives a day', () => Temporal.PlainDate.from('2030-01-01') as never, 'a Temporal.PlainDate. Return null, or a later time'],
    ['gives an invalid Date', () => new Date(NaN), 'a later time than its argument'],
  ])('goes on after a `next` that %s once, and reports the time that it has passed over', (_, wrong, sentence) => {
    const next = (after: number) => (after === 30_000 ? wrong(after) : (Math.floor(after / 10_000) + 1) * 10_000)
    const { cluster, warned, events, times } = scheduled({ next })
    cluster.run(65_000)
    expect(times()).toEqual([10, 20, 30, 40, 50, 60])
    expect(events.filter(({ _tag }) => _tag !== 'Done')).toEqual([{ _tag: 'Missed', after: 30_000, at: 30_001, count: 0 }])
    expect(warned).toEqual([expect.stringContaining(sentence)])
  })

  it('asks a `next` that fails for good only seldom, and logs that once an hour', () => {
    let calls = 0
    const { cluster, warned, times } = scheduled({ next: (after) => (after < 10_000 ? 10_000 : (calls++, Number.NaN)) })
    cluster.run(120_000)
    expect([times(), warned.length]).toEqual([[10], 1])
    expect(calls).toBeLessThan(100)
  })

  it('passes its missed ticks in turns, and counts them in one event', () => {
    const turns = new Map<object, number>()
    let turn = {}
    const next = (after: number) => (turns.set(turn, (turns.get(turn) ?? 0) + 1), Math.floor(after) + 1)
    const { cluster, events, pause } = scheduled({ next }, () => timer(5_000, cluster.scheduler))
    const schedule = cluster.scheduler.schedule.bind(cluster.scheduler)
    jest.spyOn(cluster.scheduler, 'schedule').mockImplementation((...action) => ((turn = {}), schedule(...action)))
    cluster.run(1_000)
    pause(35_000)
    cluster.run(1_000)
    expect(events.filter(({ _tag }) => _tag === 'Missed').at(-1)).toHaveProperty('count', expect.closeTo(35_000, -4))
    expect(Math.max(...turns.values())).toBeLessThan(10_100)
  })

  it('passes few missed ticks in a turn if its `next` is slow', () => {
    let [callsInTurn, mostCalls] = [0, 0]
    const next = (after: number) => ((mostCalls = Math.max(mostCalls, ++callsInTurn)), (Math.floor(after / 100) + 1) * 100)
    const { cluster, events, pause } = scheduled({ next })
    const schedule = cluster.scheduler.schedule.bind(cluster.scheduler)
    jest.spyOn(cluster.scheduler, 'schedule').mockImplementation((...action) => ((callsInTurn = 0), schedule(...action)))
    // Each call takes a millisecond.
    Object.assign(cluster.scheduler, { present: () => cluster.scheduler.now() + callsInTurn })
    cluster.run(1_000)
    pause(35_000)
    cluster.run(1_000)
    expect(events.filter(({ _tag }) => _tag === 'Missed').at(-1)).toHaveProperty('count', expect.closeTo(350, -2))
    expect(mostCalls).toBeLessThan(30)
  })

  it('counts a run that returns a plain value as done', () => {
    const { cluster, events } = scheduled({ everyMs: 1_000 }, () => 42 as never)
    cluster.run(1_500)
    expect(events).toEqual([{ _tag: 'Done', at: 1_000 }])
  })

  it('says that a claim in the future silences it', () => {
    const { cluster, warned, events, times } = scheduled({ everyMs: 1_000 })
    cluster.run(1_500)
    void cluster.leader().claimTick('job', 60_000)
    cluster.run(60_000)
    expect(times()).toEqual([1, 61])
    expect(events).toContainEqual({ _tag: 'Ahead', at: 60_000 })
    expect(warned).toEqual([expect.stringContaining('Check the clocks')])
  })

  it('says in hours how long a far claim silences it', () => {
    const { cluster, warned } = scheduled({ everyMs: 1_000 })
    cluster.run(1_500)
    void cluster.leader().claimTick('job', 7_530_000)
    cluster.run(2_000)
    expect(warned).toEqual([expect.stringContaining('does not run for 2 h 05 min')])
  })

  it('says once that its clock was set back, and goes on when the time has come again', () => {
    const { cluster, warned, events, times, setBack } = scheduled({ everyMs: 10_000 })
    cluster.run(65_000)
    setBack(60_000)
    cluster.run(70_000)
    expect(events.filter(({ _tag }) => _tag !== 'Done')).toEqual([{ _tag: 'Ahead', at: 60_000 }])
    expect(warned).toEqual([expect.stringContaining('Check the clocks')])
    expect(times()).toEqual([10, 20, 30, 40, 50, 60, 70])
  })

  it.each([
    [{}, 'or `next` must be given'],
    [{ everyMs: 1, next: () => 1 }, 'and not both'],
    [{ everyMs: 0.5 }, 'everyMs'],
    [{ everyMS: 1 }, 'did you mean everyMs?'],
    [{ everyMs: 1, missed: 'none' }, 'missed'],
  ])('refuses %j', (options, sentence) => {
    const store = storeCluster({ counter }).make('n1')
    expect(() => store.schedule('job', options as ScheduleOptions, () => undefined)).toThrow(sentence)
  })
})

describe('claimTick', () => {
  it('is true at one replica, and false for a time before the last', async () => {
    const cluster = storeCluster({ counter })
    const stores = cluster.startAll()
    const claims = stores.map((store) => store.claimTick('täglich', new Date(500)))
    cluster.run(1_000)
    const late = stores[0]!.claimTick('täglich', 400)
    cluster.run(100)
    expect([(await Promise.all(claims)).sort(), await late]).toEqual([[false, false, true], false])
    expect(last(cluster.leader().raft.role$)).toBe('Leader')
  })

  it('takes an Instant for the same time as its milliseconds', async () => {
    const cluster = storeCluster({ counter })
    cluster.startAll()
    cluster.run(1_000)
    const claims = [Temporal.Instant.fromEpochMilliseconds(500), 500, 501].map((at) => cluster.leader().claimTick('job', at))
    cluster.run(100)
    expect(await Promise.all(claims)).toEqual([true, false, true])
  })

  it('is bounded and cancellable without a leader, and checks its arguments', async () => {
    const store = storeCluster({ counter }, { maxPending: 1 }).start('n1')
    const controller = new AbortController()
    const waiting = store.claimTick('job', 1, controller)
    await expect(store.claimTick('job', 2)).rejects.toMatchObject({ reason: { _tag: 'Overloaded' } })
    controller.abort('enough')
    await expect(waiting).rejects.toMatchObject({ mayBeApplied: true, cause: 'enough' })
    await expect(store.claimTick('job', new Date('soon'))).rejects.toThrow('at:')
    for (const at of [null, [], '5', Temporal.PlainDate.from('2030-01-01')])
      await expect(store.claimTick('job', at as never, { signal: AbortSignal.abort() })).rejects.toThrow('at: must be a Date')
    await expect(store.claimTick('', 1)).rejects.toThrow('name:')
  })

  it('says that nothing was claimed at a store that has stopped', async () => {
    const store = storeCluster({ counter }).start('n1')
    store.kill()
    await expect(store.claimTick('job', 1)).rejects.toMatchObject({ reason: { _tag: 'Stopped' }, mayBeApplied: false })
  })

  it('is shown with examples/cron.mjs', () => {
    const read = (path: string) => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8')
    expect(read('docs/jobs.md')).toContain('`examples/cron.mjs`')
    expect(read('examples/cron.mjs')).toContain('store.claimTick(')
  })
})

describe('the log', () => {
  const claim = (name: string, by = 'a', term: number | null = null) =>
    ({ _tag: 'ClaimTick', term, tick: { name, at: 1, by, hasEnded: true } }) as const

  it('grants nothing to a former leader, and a retry what it had', () => {
    const [claimed] = applyJob(noJobs, claim('job'), 2)
    const entries = [{ _tag: 'Hold', term: 1, name: 'job', wallMs: 0 } as const, claim('other', 'a', 1), claim('job', 'b'), claim('job')]
    expect(entries.map((entry) => applyJob(claimed, entry, 2)[1].verdict)).toEqual(['Late', 'Late', 'Late', 'Granted'])
  })

  it('raises a token above the last, and to the wall clock', () => {
    const tokens = [0, 50].map((wallMs) => applyJob({ ...noJobs, token: 7 }, { _tag: 'Hold', term: 1, name: 'job', wallMs }, 1)[1].token)
    expect(tokens).toEqual([8, 50])
  })

  it('of an older release gets no entry of a job, which waits for the newest format', () => {
    const entries: unknown[] = []
    const replica$ = new BehaviorSubject({ version: 1, logFormat: 5 } as ReplicaState)
    jobLog((entry) => (entries.push(entry), NEVER), replica$)(claim('job')).subscribe()
    expect(entries).toEqual([])
    replica$.next({ version: 1, logFormat: 6 } as ReplicaState)
    expect(entries).toEqual([claim('job')])
  })

  it('has a limit of schedules', () => {
    const ticks = Array.from({ length: maxSchedules }, (_, i) => claim(String(i)).tick)
    expect(applyJob({ token: 0, ticks }, claim('one more'), 1)[1].verdict).toBe('Full')
  })
})
