import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { map, NEVER, type Observable, throwError, timer } from 'rxjs'
import { headOfValue, numberOfHead } from '../../../../src/values/rows/order.js'
import { prometheusText } from '../../../../streams/server/metrics/prometheusText.js'
import type { DueEvent, DueRun } from '../../../../streams/store.js'
import { dueFamilies } from '../../../../streams/products/store/jobs/due/metrics.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { record } from '../../kv/server/cluster.js'
import { alarms, ofAlarms } from './alarms.js'
import { storeCluster } from '../cluster.js'

/* `due` at real stores. marbles/due.test.ts has its timing. */

type Run = DueRun<unknown>
const rung = ({ id, at }: Run) => alarms.rung({ id, at })
const slowly = (ms: number) => (run: Run, after: (ms: number) => Observable<unknown>) => after(ms).pipe(map(() => rung(run)))
const broken$ = throwError(() => new Error('broken'))

/** A cluster at the time 2,000. */
const ringing = (times: Record<string, unknown>, work: (...args: Parameters<ReturnType<typeof slowly>>) => unknown = rung) => {
  const [runs, events, lines] = [[] as Run[], [] as DueEvent[], [] as string[]]
  const cluster = storeCluster({ alarms }, { onTrouble: (line) => lines.push(line) })
  const clock = { offMs: 0 }
  Object.assign(cluster.scheduler, { wallNow: () => cluster.scheduler.now() + clock.offMs })
  const after = (ms: number) => timer(ms, cluster.scheduler)
  for (const store of cluster.startAll())
    store.due('ring', { ...ofAlarms, work: (run) => (runs.push(run), work(run, after) as never) }).subscribe((event) => events.push(event))
  cluster.store('n1').dispatch(alarms.set(times))
  cluster.run(2_000)
  return { cluster, clock, runs, lines, after, first: cluster.leader(), ends: () => events.map(({ _tag, id }) => `${_tag} ${id}`) }
}

describe('due', () => {
  it('runs once for each time of a row, with a key in ASCII', () => {
    const { runs } = ringing({ 'Zoë:\ud800': -1.5, twice: [1_600, 1_500], never: null, later: 9e12 })
    expect(runs.map(({ key }) => key)).toEqual(['ring:Zo~00eb~003a~d800:-1.5', 'ring:twice:1500', 'ring:twice:1600'])
    expect(runs[2]).toMatchObject({ id: 'twice', at: 1_600, row: { at: [1_600] }, attempt: 1, signal: { aborted: false } })
  })

  it('reads each number back from an index', () =>
    fc.assert(fc.property(fc.double({ noNaN: true }), (at) => numberOfHead(headOfValue(at)) === at)))

  it('is repeated by the next holder, with the same key', () => {
    const { cluster, first, runs, ends } = ringing({ a: 1_900 }, slowly(500))
    cluster.crash(first.id)
    cluster.run(2_000)
    expect(runs.map(({ key, signal }) => `${key} ${signal.aborted}`)).toEqual(['ring:a:1900 true', 'ring:a:1900 false'])
    expect(ends()).toEqual(['CutOff a', 'Done a'])
  })

  it('is done if the reducer declines a row that another command has overtaken', () => {
    const { cluster, first, ends } = ringing({ a: 1_900 }, ({ id }, after) => after(500).pipe(map(() => alarms.deleted(id))))
    first.dispatch(alarms.deleted('a'))
    cluster.run(5_000)
    expect(ends()).toEqual(['Done a'])
  })

  it.each([
    ['work that fails', 1_900, () => broken$, 3, 'failed: broken'],
    ['an error that has no text', 1_900, () => throwError(() => Object.create(null) as unknown), 3, 'failed: an Object'],
    ['a result that is not a command', 1_900, () => ({ accepted: true }), 1, 'has no `type`'],
    ['a command that is declined', 1_900, () => alarms.deleted('other'), 1, 'declined'],
    ['work without a command', 1_900, () => undefined, 1, 'left it due'],
    ['a time that is a text', '2030-01-01', rung, 0, 'at must be milliseconds'],
  ])('logs %s once', (_, a, work, count, line) => {
    const { cluster, runs, lines } = ringing({ a, later: 9e12 }, work)
    cluster.run(5_000)
    expect([runs.length, lines]).toEqual([count, [expect.stringContaining(line)]])
  })

  it('runs a row behind 2,000 that fail, and counts them', () => {
    const bad = Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [i, 1_500]))
    const { first, ends } = ringing({ ...bad, good: 1_501, later: 9e12 }, (run) => (run.id === 'good' ? rung(run) : broken$))
    expect(ends().at(-1)).toBe('Done good')
    const text = prometheusText(dueFamilies(internalsOfStore(first)))
    for (const line of ['due_rows{name="ring"} 2000', 'due_lag_seconds{name="ring"} 0.5', 'end="Failed"} 2000'])
      expect(text).toContain(line)
  })

  it('runs no row twice after a change that is too large to follow', () => {
    const { cluster, first, ends } = ringing({ a: 1_900 }, slowly(500))
    first.dispatch(alarms.set({ b: 0, later: Array.from({ length: 10_000 }, (_, i) => 9e12 + i) }))
    cluster.run(1_000)
    expect(ends()).toEqual(['Done a', 'Done b'])
  })

  it('runs a row behind some that hang, while many times change', () => {
    const hung = Object.fromEntries(Array.from({ length: 32 }, (_, i) => [i, 1_500]))
    const { cluster, first, runs, ends } = ringing({ ...hung, good: 1_501 }, (run) => (run.id === 'good' ? rung(run) : NEVER))
    for (let step = 0; step < 12; step++) {
      first.dispatch(alarms.set({ [`later${step}`]: Array.from({ length: 2_000 }, (_, i) => 9e12 + i) }))
      cluster.run(10_500)
    }
    expect([ends().includes('Done good'), runs.at(-1)!.attempt]).toEqual([true, 2])
  })

  it.each([
    ['deleted', alarms.deleted('a')],
    ['cleared', alarms.set({ a: null })],
  ])('runs a row that is %s and made anew with its time in one batch', (_, removal) => {
    const { cluster, first, runs, ends, lines } = ringing({ a: 1_900 }, slowly(500))
    for (const command of [alarms.set({}), removal, alarms.set({ a: [1_900] })]) first.dispatch(command)
    cluster.run(2_000)
    expect(runs).toMatchObject([
      { key: 'ring:a:1900', row: { at: 1_900 } },
      { key: 'ring:a:1900', row: { at: [1_900] } },
    ])
    expect([ends(), lines]).toEqual([['Remade a', 'Done a'], [expect.stringContaining('the same key')]])
  })

  it('runs a row once that is only changed during its run', () => {
    const { cluster, first, ends } = ringing({ a: 1_900 }, slowly(500))
    for (const command of [alarms.set({}), alarms.set({ b: null }), alarms.set({ a: [1_900, 9e12] })]) first.dispatch(command)
    cluster.run(2_000)
    expect(ends()).toEqual(['Done a'])
  })

  it.each([1, 1.8e9, 1e11 - 1])('does not run for the time %d, until the row has one in milliseconds', (time) => {
    const { cluster, clock, first, runs, lines, ends } = ringing({})
    clock.offMs = 1.8e12
    first.dispatch(alarms.set({ a: time }))
    cluster.run(1_500)
    expect([runs, ends()]).toEqual([[], ['Failed a', 'Failed a']])
    expect(lines.filter((line) => line.includes('"ring"'))).toEqual([expect.stringMatching(/row "a" failed: at is.*seconds\? Write milli/)])
    first.dispatch(alarms.set({ a: 1e11 }))
    cluster.run(100)
    expect(ends().at(-1)).toBe('Done a')
  })

  it.each([
    [1.8e15, [expect.stringMatching(/row "a" never comes/)]],
    [{ seconds: 1.8e9 }, [expect.stringMatching(/row "a" is an object/)]],
    [0, []],
    [Number.MAX_SAFE_INTEGER, []],
  ])('warns once of the time %j, if it cannot be meant', (time, warnings) => {
    const { cluster, clock, first, lines } = ringing({})
    clock.offMs = 1.8e12
    for (const id of ['a', 'b']) {
      first.dispatch(alarms.set({ [id]: time }))
      cluster.run(100)
    }
    expect(lines.filter((line) => line.includes('"ring"'))).toEqual(warnings)
  })

  it('runs the next step of a row whose command sets its time to now', () => {
    const { ends } = ringing({ a: 1_900 }, (run) => (run.at === 1_900 ? alarms.renewed(run.id) : rung(run)))
    expect(ends()).toEqual(['Done a', 'Done a'])
  })

  it('retries nothing early after its clock was set back, and notices one that jumps forward', () => {
    const { cluster, clock, runs } = ringing({ a: 1_900 }, (run) => (run.attempt === 1 ? broken$ : rung(run)))
    clock.offMs = -3_600_000
    cluster.run(3_000)
    expect(runs).toHaveLength(1)
    clock.offMs = 0
    cluster.run(10_000)
    expect(runs.map(({ attempt }) => attempt)).toEqual([1, 2])
  })

  it.each([
    [{ rows: () => [] }, 'must return a whole table'],
    [{ at: 'when' }, 'add .index("when")'],
    [{ work: undefined }, 'work'],
    [{ concurrency: 125_001 }, 'concurrency'],
    [{ concurency: 1 }, 'did you mean concurrency?'],
    [{ retryMs: 5 }, 'retryMs'],
  ])('refuses %j', (options, sentence) => {
    const store = storeCluster({ alarms }).make('n1')
    expect(() => store.due('ring', { ...ofAlarms, work: rung, ...options } as never)).toThrow(sentence)
  })
})

describe.each(['close', 'raft.close', 'transfer'])('a %s', (how) => {
  const leaving = (ms: number) => {
    const all = ringing({ a: 2_100, b: 2_300 }, slowly(ms))
    const { cluster, first, after } = all
    const ticks = record(first.schedule('tick', { everyMs: 100 }, () => after(ms)))
    const signals: AbortSignal[] = []
    first.singleton('one', ({ signal }) => (signals.push(signal), NEVER)).subscribe()
    cluster.run(200)
    const ending = record<unknown>(how === 'transfer' ? first.raft.transferLeadership() : (how === 'close' ? first : first.raft).close())
    expect(signals).toMatchObject([{ aborted: true }])
    cluster.run(Math.min(ms, 5_000) + 100)
    expect(ending.values.at(-1)).toMatchObject({ _tag: how === 'transfer' ? 'Transferred' : 'Closed' })
    return { ...all, ticks: ticks.values }
  }

  it('aborts a singleton at once, lets runs end, and leaves new ones to the next holder', () => {
    const { runs, ends, ticks, lines } = leaving(1_000)
    expect([runs.map(({ id }) => id), ends(), ticks, lines]).toEqual([['a', 'b'], ['Done a'], [{ _tag: 'Done', at: 2_100 }], []])
    expect(runs[1]!.token).toBeGreaterThan(runs[0]!.token)
  })

  it('cuts runs off after drainMs, and says so', () => {
    const { ends, ticks, lines } = leaving(30_000)
    expect([ends(), ticks]).toEqual([['CutOff a'], [{ _tag: 'CutOff', at: 2_100 }]])
    expect(lines).toEqual([expect.stringMatching(/"ring".*cut off/), expect.stringMatching(/"tick".*cut off/)])
  })
})

it('jobs go on after a transfer that was refused', () => {
  const { cluster, first, ends } = ringing({ a: 1_900, b: 2_100 }, slowly(500))
  const transfer = record(first.raft.transferLeadership('n9'))
  cluster.run(1_500)
  expect([transfer.values, ends()]).toEqual([[{ _tag: 'NotVoter', to: 'n9' }], ['Done a', 'Done b']])
})
