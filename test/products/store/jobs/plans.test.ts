import { afterEach, describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { NEVER } from 'rxjs'
import { applyJob, JobEntry, noJobs } from '../../../../src/products/store/log/jobs.js'
import { maxPlannedTicks } from '../../../../src/products/store/log/plans.js'
import type { ScheduleEvent, ScheduleOptions } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { counter, ids, storeCluster } from '../cluster.js'

afterEach(() => void jest.restoreAllMocks())

const minuteMs = 60_000
const timing = { heartbeatMs: 2_000, electionTimeoutMs: { min: 4_000, max: 6_000 } }

/** The minutes that leave `offset` when they are divided by `period`. */
const every = (period: number, offset = 0): ScheduleOptions => ({
  next: (ms) => ((Math.floor((ms / minuteMs - offset) / period) + 1) * period + offset) * minuteMs,
})

/** Three replicas, whose plans change ten seconds into a minute. Without a plan, a replica has no schedule. */
const deployments = (work: (minute: number) => typeof NEVER | undefined = () => undefined) => {
  const cluster = storeCluster({ counter }, { ...timing, snapshots: { everyEntries: 5 }, onTrouble: () => undefined })
  const runs: number[] = []
  const events: ScheduleEvent[] = []
  const runUntil = (minute: number): void => cluster.scheduler.runUntil(minute * minuteMs + 10_000)
  const stop = (id: string): void => cluster.store(id) && cluster.crash(id)
  const start = (id: string, plan: ScheduleOptions | null): void => {
    stop(id)
    const store = cluster.start(id)
    if (plan === null) return
    store.schedule('job', plan, ({ at }) => (runs.push(at / minuteMs), work(at / minuteMs))).subscribe((event) => events.push(event))
  }
  /** All replicas stop now, and have this plan from one minute to another. */
  const deploy = (plan: ScheduleOptions | null, from: number, until = from): void => {
    ids.forEach(stop)
    runUntil(from)
    for (const id of ids) start(id, plan)
    cluster.run(40_000)
    runUntil(until + 1 / 2)
  }
  /** One follower gets the plan, and then the lead. The others keep their plans. */
  const handOver = (plan: ScheduleOptions | null): void => {
    const { id } = cluster.followers()[0]!
    start(id, plan)
    cluster.run(10_000)
    cluster.leader().raft.transferLeadership(id)
    cluster.run(30_000)
    expect(cluster.leader().id).toBe(id)
  }
  /** Release 0.7.0 claims a tick as `claimTick` does, without a plan. */
  const claimAsFormerRelease = (minute: number): void => {
    runUntil(minute)
    void cluster.leader().claimTick('job', minute * minuteMs)
    cluster.run(1_000)
  }
  return { cluster, runs, events, runUntil, deploy, handOver, claimAsFormerRelease }
}

describe('a schedule whose plan changes', () => {
  it('does not run for the time before it existed, and reports no tick of that time as missed', () => {
    const { deploy, runs, events } = deployments()
    deploy(every(24, 3), 0, 13)
    deploy(every(24, 4), 14, 30)
    deploy({ everyMs: minuteMs, missed: 'all' }, 40, 41)
    expect(runs).toEqual([3, 28, 41])
    expect(events.filter(({ _tag }) => _tag !== 'Done')).toEqual([])
  })

  it('makes up nothing once it is switched off', () => {
    const { deploy, runs } = deployments()
    deploy({ everyMs: 2 * minuteMs }, 0, 2)
    deploy({ next: () => null }, 9, 12)
    expect(runs).toEqual([2])
  })

  it('makes up each tick that a former interval has missed, however long the outage was', () => {
    const { deploy, runs } = deployments()
    deploy({ everyMs: 2 * minuteMs }, 0, 2)
    deploy({ everyMs: minuteMs, missed: 'all' }, 25, 26)
    expect(runs).toEqual([2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, 24, 26])
  })

  it('takes its own ticks for the part of an outage that the record of a former function does not reach', () => {
    const { deploy, runs } = deployments()
    deploy(every(2), 0, 2)
    deploy({ ...every(2, 1), missed: 'all' }, 24, 25)
    expect(runs).toEqual([2, 4, 6, 8, 10, 12, 14, 16, 18, 19, 21, 23, 25])
  })

  it('makes up nothing after a former plan that has ended, or that has failed', () => {
    for (const end of [null, undefined]) {
      const { deploy, runs } = deployments()
      deploy({ next: (ms) => (ms < minuteMs ? minuteMs : ms < 20 * minuteMs ? 20 * minuteMs : (end as null)) }, 0, 2)
      deploy({ everyMs: minuteMs, missed: 'all' }, 30)
      expect(runs).toEqual([1, 20])
    }
  })

  it('repeats an unfinished run of the former plan, and goes on with the ticks that the former plan has missed', () => {
    const { deploy, runs } = deployments((minute) => (runs.filter((one) => one === minute).length === 1 && minute < 5 ? NEVER : undefined))
    const options = { missed: 'all', runs: 'atLeastOnce' } as const
    deploy({ ...every(2), ...options }, 0, 2)
    deploy({ ...every(5), ...options }, 7)
    deploy({ ...every(5), ...options }, 7.6, 10)
    expect(runs).toEqual([2, 2, 4, 4, 6, 10])
  })

  it('keeps the phase of a plan that counts from the last tick', () => {
    const { deploy, runs } = deployments()
    const after = (minutes: number): ScheduleOptions => ({ next: (ms) => ms + minutes * minuteMs })
    deploy(after(10), 0, 4)
    deploy(after(11), 5, 8)
    deploy(after(12), 9, 13)
    expect(runs.map(Math.floor)).toEqual([12])
  })

  it('does not make up a tick that `next` has dropped while it ran', () => {
    const { deploy, runUntil, runs } = deployments()
    let isPaused = false
    const plan: ScheduleOptions = { next: (ms) => (isPaused ? null : every(2).next!(ms)) }
    deploy(plan, 0, 2)
    isPaused = true
    runUntil(7)
    deploy(plan, 8)
    expect(runs).toEqual([2])
  })

  it('makes up a tick that `next` has added while it ran', () => {
    const { deploy, runUntil, runs } = deployments()
    let at = 0
    const plan: ScheduleOptions = { next: (ms) => (ms < at ? at : null) }
    deploy(plan, 0)
    at = 5 * minuteMs
    runUntil(2)
    deploy(plan, 8)
    expect(runs).toEqual([5])
  })

  it('says once that a claim in the future silences it', () => {
    const { cluster, deploy, events } = deployments()
    deploy(null, 0)
    void cluster.leader().claimTick('job', 10 * minuteMs)
    cluster.run(1_000)
    deploy(every(1), 1, 11)
    expect(events).toEqual([
      { _tag: 'Ahead', at: 10 * minuteMs },
      { _tag: 'Done', at: 11 * minuteMs },
    ])
  })
})

describe('a schedule whose `next` has changed its answer once', () => {
  const listed = (minutes: () => ReadonlyArray<number>): ScheduleOptions => ({
    missed: 'all',
    next: (ms) => Math.min(...minutes().filter((minute) => minute * minuteMs > ms)) * minuteMs,
  })

  it.each([
    ['added', [5], [5, 7]],
    ['dropped', [5, 7], [5]],
  ])('knows after an outage that a tick was %s just before it, also under a later holder', (_, before, after) => {
    const { deploy, runUntil, runs } = deployments()
    let minutes: ReadonlyArray<number> = []
    const plan = listed(() => [...minutes, 99])
    deploy(plan, 0)
    minutes = before
    runUntil(2)
    deploy(plan, 3)
    minutes = after
    deploy(plan, 8)
    expect(runs).toEqual(after)
  })

  it('goes on if each run plans the next one, and an outage begins during a run', () => {
    let planned = 1
    const { deploy, runs } = deployments((minute) => ((planned = minute + 2), minute === 3 ? NEVER : undefined))
    const plan = listed(() => [planned, 99])
    deploy(plan, 0, 3)
    deploy(plan, 6, 7)
    expect(runs).toEqual([1, 3, 5, 7])
  })

  it('goes on if that outage begins during the very first run', () => {
    let planned = 1
    const { deploy, runs } = deployments((minute) => ((planned = minute + 2), minute === 1 ? NEVER : undefined))
    const plan: ScheduleOptions = { missed: 'all', next: (ms) => (planned * minuteMs > ms ? planned * minuteMs : null) }
    deploy(plan, 0, 1)
    deploy(plan, 4, 5)
    expect(runs).toEqual([1, 3, 5])
  })

  it('writes nothing while it waits, although each answer is another one', () => {
    const { cluster, deploy, runUntil } = deployments()
    const claims = () => internalsOfStore(cluster.leader()).replica$.value.jobs.ticks
    let jitterMs = 0
    deploy({ next: (ms) => Number(every(10).next!(ms)) + jitterMs++ }, 0, 1)
    const before = claims()
    runUntil(3)
    expect(claims()).toEqual(before)
  })
})

it.each([{ everyMs: 5 * minuteMs }, every(5)])('a holder with the same plan claims nothing: %j', (plan) => {
  const { cluster, deploy } = deployments()
  const claims = () => internalsOfStore(cluster.leader()).replica$.value.jobs.ticks
  deploy(plan, 0, 5)
  const before = claims()
  deploy(plan, 6)
  expect(claims()).toEqual(before)
})

it('the log stores any plan, as release 0.7.0 does', () => {
  const tick = { name: 'job', at: 1, by: 'a', hasEnded: true, plan: { ofLaterRelease: true } }
  const entry = { _tag: 'ClaimTick', term: null, tick } as const
  expect([JobEntry.is(entry), applyJob(noJobs, entry, 1)[1].last]).toEqual([true, tick])
})

describe('the runs under changing plans', () => {
  interface Plan {
    readonly period: number
    /** Null: the plan is given as `everyMs`. */
    readonly offset: number | null
  }
  interface Release {
    readonly plan: Plan
    /** The minutes of the outage before it. Null: one replica gets it, and takes over from the others. */
    readonly outage: number | null
    readonly minutes: number
    /** It has rxraft 0.7.0, and lasts until it has claimed a tick. */
    readonly isFormer: boolean
  }
  type Missed = Required<ScheduleOptions>['missed']

  /** The ticks of a plan after one minute, up to another. */
  const ticksOf = ({ period, offset }: Plan, after: number, until: number): number[] =>
    Array.from({ length: until - after }, (_, i) => after + 1 + i).filter((minute) => minute % period === (offset ?? 0) % period)

  /** Each release with the minutes in which it begins and ends. */
  const inTime = (releases: ReadonlyArray<Release>) => {
    let until = 0
    return releases.map((release) => {
      const from = until + 1 + (release.outage ?? 0)
      until = release.isFormer ? ticksOf(release.plan, from, from + release.plan.period)[0]! : from + release.minutes
      return { ...release, from, until }
    })
  }

  /** Each minute belongs to the plan of the last holder. Release 0.7.0 leaves no plan, so the next one stands in. */
  const model = (releases: ReadonlyArray<Release>, missed: Missed): number[] =>
    inTime(releases).flatMap(({ plan, outage, from, until, isFormer }, i, all) => {
      const before = all[i - 1]
      const ticks = before === undefined ? [] : ticksOf(before.isFormer ? plan : before.plan, before.until, from)
      const madeUp = { all: ticks, last: ticks.slice(-1), skip: [] }[missed]
      // Before a hand-over, the former holder has run its ticks itself.
      const earlier = outage === null && before?.isFormer === false ? ticks : isFormer ? [] : madeUp
      return [...earlier, ...(isFormer ? [] : ticksOf(plan, from, until))]
    })

  const actual = (releases: ReadonlyArray<Release>, missed: Missed): number[] => {
    const { deploy, handOver, runUntil, claimAsFormerRelease, runs } = deployments()
    for (const [i, { plan, outage, from, until, isFormer }] of inTime(releases).entries()) {
      const times = plan.offset === null ? { everyMs: plan.period * minuteMs } : every(plan.period, plan.offset)
      const options = isFormer ? null : { ...times, missed }
      if (outage !== null || i === 0) deploy(options, from)
      else {
        runUntil(from)
        handOver(options)
      }
      if (isFormer) claimAsFormerRelease(until)
      runUntil(until + 1 / 2)
    }
    return runs
  }

  const aPlan = fc.record({ period: fc.integer({ min: 1, max: 7 }), offset: fc.option(fc.nat(6), { freq: 3 }) })
  /** Few plans, so that many releases keep a plan or roll back to one. */
  const someReleases = fc.array(aPlan, { minLength: 2, maxLength: 3 }).chain((plans) => {
    const outage = fc.option(fc.nat(maxPlannedTicks - 1), { freq: 3 })
    const isFormer = fc.constantFrom(false, false, false, true)
    return fc.array(fc.record({ plan: fc.constantFrom(...plans), outage, minutes: fc.nat(4), isFormer }), { minLength: 3, maxLength: 6 })
  })

  it('are those of a plain model', async () => {
    const property = fc.property(someReleases, fc.constantFrom<Missed>('last', 'all', 'skip'), (releases, missed) =>
      expect(actual(releases, missed)).toEqual(model(releases, missed)),
    )
    await fc.assert(property, { numRuns: 40 })
  })
})
