import { describe, expect, it } from '@jest/globals'
import { EMPTY, NEVER, type Observable, timer } from 'rxjs'
import type { ScheduleOptions, Tick } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { scheduleFamilies } from '../../../../streams/products/store/jobs/metrics.js'
import { record } from '../../kv/server/cluster.js'
import { counter, storeCluster } from '../cluster.js'

const minuteMs = 60_000
const timing = { heartbeatMs: 5_000, electionTimeoutMs: { min: 10_000, max: 15_000 } }

/** A schedule whose first run takes `firstMs`. The others end at once. */
const scheduled = (options: ScheduleOptions, firstMs = Infinity) => {
  const warnings: string[] = []
  const cluster = storeCluster({ counter }, { ...timing, onTrouble: (warning) => void warnings.push(warning) })
  const ticks: Tick[] = []
  const work = (tick: Tick): Observable<unknown> => {
    if (ticks.push(tick) > 1) return EMPTY
    return firstMs === Infinity ? NEVER : timer(firstMs, cluster.scheduler)
  }
  const stores = cluster.startAll()
  const jobs = stores.map((store) => record(store.schedule('sync', options, work)))
  const runUntil = (minutes: number): void => cluster.scheduler.runUntil(minutes * minuteMs)
  const events = () => jobs.flatMap(({ values }) => values)
  /** The metric of each replica, in whole minutes. */
  const hungMinutes = () =>
    stores
      .flatMap((store) => scheduleFamilies(internalsOfStore(store)).flatMap(({ samples }) => samples))
      .map(({ value }) => Math.round(value / 60))
      .sort()
  return { cluster, warnings, ticks, runUntil, events, hungMinutes }
}

describe('a run of a schedule', () => {
  it.each([
    ['an hour', 1, 61],
    ['its next tick', 90, 180],
  ])('is reported once when it has also outlasted %s, and is not cut off', (_, every, hangsAt) => {
    const { warnings, ticks, runUntil, events, hungMinutes } = scheduled({ everyMs: every * minuteMs })
    runUntil(hangsAt - 1)
    expect([warnings, hungMinutes()]).toEqual([[], [0, 0, 0]])
    runUntil(hangsAt + 1)
    expect(hungMinutes()).toEqual([0, 0, hangsAt + 1 - every])
    runUntil(hangsAt + 70)
    expect(warnings).toEqual([
      expect.stringMatching(`"sync" hangs: its run for the time ${every * minuteMs} has lasted ${hangsAt - every} minutes.*timeoutMs`),
    ])
    expect([events(), ticks.map(({ signal }) => signal.aborted)]).toEqual([[], [false]])
  })

  it('counts as hung only until it ends', () => {
    const { runUntil, hungMinutes, warnings } = scheduled({ everyMs: 10 * minuteMs }, 65 * minuteMs)
    runUntil(150)
    expect([warnings.length, hungMinutes()]).toEqual([1, [0, 0, 0]])
  })

  it('that hangs ends with a transfer, and the schedule goes on', () => {
    const { cluster, runUntil, hungMinutes, events } = scheduled({ everyMs: 10 * minuteMs })
    runUntil(75)
    cluster.leader().raft.transferLeadership()
    runUntil(81)
    expect(hungMinutes()).toEqual([0, 0, 0])
    expect(events()).toEqual(
      expect.arrayContaining([
        { _tag: 'CutOff', at: 10 * minuteMs },
        { _tag: 'Done', at: 80 * minuteMs },
      ]),
    )
  })

  it('is reported if `next` adds the tick that waits for it after its first hour', () => {
    const minutes = [1]
    const { runUntil, warnings } = scheduled({ next: (ms) => minutes.map((one) => one * minuteMs).find((at) => at > ms) ?? null })
    runUntil(65)
    minutes.push(70)
    runUntil(71)
    expect(warnings).toEqual([expect.stringContaining('"sync" hangs')])
  })

  // At first `next` gives minute 2 also for that minute, which is a failure. A further one is logged an hour later.
  it.each([
    [null, ['120000: it gave 120000']],
    [undefined, ['120000: it gave 120000', '60000: it gave undefined']],
  ])('is neither reported nor cut off if `next` then gives %s', (end, failures) => {
    let later: number | null | undefined = 2 * minuteMs
    const { runUntil, warnings, ticks } = scheduled({ next: (ms) => (ms < minuteMs ? minuteMs : (later as number)) })
    runUntil(1.5)
    later = end
    runUntil(70)
    const ofNext = failures.map((failure) => expect.stringContaining(`its \`next\` has failed for the time ${failure}`))
    expect([warnings, ticks.map(({ signal }) => signal.aborted)]).toEqual([ofNext, [false]])
  })
})

describe('timeoutMs', () => {
  it.each(['atMostOnce', 'atLeastOnce'] as const)('fails a longer run and aborts only its signal, with runs: %s', (runs) => {
    const { cluster, runUntil, events, ticks, warnings } = scheduled({ everyMs: minuteMs, timeoutMs: 20_000, runs })
    runUntil(1.3)
    expect(events()).toEqual([])
    runUntil(1.4)
    expect(events()).toEqual([{ _tag: 'Failed', at: minuteMs, error: new Error('The work took longer than timeoutMs, 20000.') }])
    cluster.leader().raft.transferLeadership()
    runUntil(2.5)
    expect(ticks.map(({ at, signal }) => [at / minuteMs, signal.aborted])).toEqual([
      [1, true],
      [2, false],
    ])
    expect(warnings).toEqual([expect.stringContaining('"sync" failed: The work took longer')])
  })

  it('aborts the signal of a run that is cut off', () => {
    const { cluster, runUntil, ticks } = scheduled({ everyMs: minuteMs, timeoutMs: 50_000 })
    runUntil(1.1)
    cluster.leader().kill()
    expect(ticks.map(({ signal }) => signal.aborted)).toEqual([true])
  })

  it('is checked, and so is its name', () => {
    const store = storeCluster({ counter }).make('n1')
    expect(() => store.schedule('job', { everyMs: 1, timeoutMs: 0 }, () => undefined)).toThrow('timeoutMs: must be')
    expect(() => store.schedule('job', { everyMs: 1, timeout: 5 } as ScheduleOptions, () => undefined)).toThrow('did you mean timeoutMs?')
  })
})
