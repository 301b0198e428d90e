import { describe, expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { BehaviorSubject, from, map, mergeMap, Subject, timer } from 'rxjs'
import { isBase, parseListing } from '../../../../src/products/store/archive/names.js'
import { findRanges, takeInventories } from '../../../../src/products/store/archive/ranges.js'
import type { WriterEvent } from '../../../../src/products/store/archive/writer.js'
import { dayMs, initialWriterState } from '../../../../src/products/store/archive/writerState.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { failureOf } from '../../../../streams/products/store/archive/health.js'
import { Pruner } from '../../../../streams/products/store/archive/prune.js'
import { writeArchive } from '../../../../streams/products/store/archive/writeArchive.js'
import { retention } from '../../../harnesses/mutations/scenarios/retention.js'
import { filler, steadyNames } from './sortedObjects.js'
import { virtualSink } from './virtualSink.js'

const hourMs = 3_600_000
const steady = (entries: number) => virtualSink(steadyNames('h', entries, (index) => index))

/** Runs the writer of a leader. An entry that does not follow the last one comes in a snapshot. */
const lead = ({ context, scheduler }: ReturnType<typeof virtualSink>, everyMs: number, keepMs = 30 * dayMs) => {
  const event$ = new Subject<WriterEvent>()
  const state$ = new BehaviorSubject(initialWriterState({ everyMs, keepMs }))
  writeArchive(event$, { ...context, everyMs, keepMs }).subscribe(state$)
  event$.next({ _tag: 'RoleChanged', role: 'Leader' })
  const empty = emptyReplica({ initial: {} })
  let last = { index: 0, term: 1, command: filler }
  const apply = (index = last.index + 1, commands = 1) => {
    const previous = last
    last = { ...last, index }
    const entries =
      index > 1 && index === previous.index + 1 ? [{ ...last, previous, version: 1, commands, appliedAt: scheduler.now() }] : null
    const replica = { ...empty, logFormat: 5, version: 1, appliedIndex: index }
    event$.next({ _tag: 'Applied', checkpoint: { replica, last, timeMs: scheduler.now() }, entries })
  }
  const write = (forMs: number) => {
    for (let left = forMs; left > 0; left -= everyMs) {
      apply()
      scheduler.runUntil(scheduler.now() + everyMs)
    }
  }
  return { apply, write, state$ }
}

describe('a writer', () => {
  it('costs as much after a year as after six weeks, and always reaches its whole window', () => {
    const sink = virtualSink()
    const { counts, objects, scheduler } = sink
    const { write, state$ } = lead(sink, 3 * hourMs)
    const weeks = Array.from({ length: 52 }, () => {
      Object.assign(counts, virtualSink().counts)
      write(7 * dayMs)
      const ranges = findRanges(takeInventories(objects.list('', ''))[0]!)
      expect(ranges).toMatchObject([{ last: { index: state$.value.head!.last.index } }])
      expect(ranges[0]!.first.timeMs).toBeLessThanOrEqual(Math.max(0, scheduler.now() - 30 * dayMs))
      return [...Object.values(counts), objects.names.length, state$.value.tail.bytes]
    })
    expect(weeks.at(-1)).toEqual(weeks[6])
    expect([failureOf(state$.value), sink.warnings]).toEqual([null, []])
  }, 60_000)

  it.each([
    ['is still behind', false],
    ['has got a snapshot', true],
  ])('that returns after a long absence, and %s, lists little and uploads nothing', (_, hasSnapshot) => {
    const sink = steady(30_500)
    const { apply, state$ } = lead(sink, 10_000)
    for (let entries = 0; entries < 4_500; entries++) apply()
    if (hasSnapshot) apply(30_500)
    sink.scheduler.runUntil(30_000)
    expect([sink.counts.puts, state$.value.tail.bytes, state$.value.baseMissingAt, sink.warnings]).toEqual([0, 0, null, []])
    expect(sink.counts.listed).toBeLessThan(7_000)
  })

  it('names a sink that changes lengths, uploads ever less to it, and goes on when it is mended', () => {
    const sink = virtualSink()
    const { write, state$ } = lead(sink, 10_000)
    sink.world.addedBytes = 28
    write(hourMs)
    expect(failureOf(state$.value)).toMatch(/lists another length/)
    expect(sink.objects.list('h/base/', '')).toHaveLength(3)
    expect(sink.counts.puts).toBeLessThan(10)
    sink.world.addedBytes = 0
    write(hourMs)
    expect([failureOf(state$.value), state$.value.baseMissingAt]).toEqual([null, null])
  })

  it('tries such a sink again each day', () => {
    const sink = virtualSink()
    const { write, state$ } = lead(sink, hourMs)
    sink.world.addedBytes = 28
    write(5 * dayMs)
    sink.world.addedBytes = 0
    write(dayMs + hourMs)
    expect(failureOf(state$.value)).toBeNull()
  })

  it.each([
    [7 * dayMs, 1],
    [7 * dayMs, 0],
    [hourMs, 1],
    [hourMs, 0],
  ])('with a keepMs of %i forgets all before a last entry with %i commands in time, and then rests', (keepMs, commands) => {
    const sink = virtualSink()
    const { scheduler, objects, counts } = sink
    const { apply, write } = lead(sink, 10_000, keepMs)
    write(10_000)
    apply(2, commands)
    scheduler.runUntil(scheduler.now() + 10_000 + keepMs + (Math.min(dayMs, keepMs) * 13) / 12)
    expect(parseListing(objects.list('', ''))).toMatchObject([{ _tag: 'Base', index: 2 }])
    scheduler.runUntil(scheduler.now() + 3 * keepMs)
    expect(counts).toMatchObject({ puts: 3, deletes: 2, gets: 1 })
  })

  it('sees all objects through a sink that passes its options on, and filters the answer', () => {
    const inner = steady(2_500)
    const { sink } = inner.context
    const list: typeof sink.list = (prefix, after, options) =>
      from(sink.list(prefix, '', options)).pipe(map((listing) => listing.filter(({ name }) => name > after)))
    lead({ ...inner, context: { ...inner.context, sink: { ...sink, list } } }, 10_000).apply(2_500)
    inner.scheduler.runUntil(30_000)
    expect([inner.counts.puts, inner.warnings]).toEqual([0, []])
  })

  it('retries refused deletes ever less often', () => {
    const sink = steady(1_001)
    sink.world.isLocked = (name) => name.includes('/base/')
    sink.scheduler.runUntil(31 * dayMs)
    lead(sink, 10_000).apply(1_001)
    sink.scheduler.runUntil(32 * dayMs)
    expect(sink.counts).toMatchObject({ gets: 1, deletes: 1_000 + 29 })
  })
})

describe('retention', () => {
  it('deletes exactly what its rule names', () => {
    for (let seed = 10; seed < 40; seed++) expect([seed, retention.run(seed)]).toEqual([seed, []])
  }, 60_000)

  it('makes the same requests in a small archive and in a large one', () => {
    const [small, large] = [5_000, 50_000].map((entries) => {
      const { context, prune, counts } = steady(entries)
      expect(prune(new Pruner(context, 1), 1_500)).toBeNull()
      return { ...counts, listed: counts.listed - (entries / 1_000) * 3 }
    })
    expect(large).toEqual(small)
  })

  it('gets past many locked objects, with one download and a bounded number of refusals in each run', () => {
    const { context, prune, counts, objects, world } = steady(1_001)
    const locked = new Set(objects.list('h/log/', '', 450).map(({ name }) => name))
    world.isLocked = (name) => locked.has(name)
    const pruner = new Pruner(context, 1)
    expect([prune(pruner, 2_000), counts.deletes]).toEqual([expect.stringContaining('locked'), 201])
    for (let runs = 0; runs < 3; runs++) prune(pruner, 2_000)
    expect(objects.names).toHaveLength(451)
    locked.clear()
    expect([prune(pruner, 2_000), objects.names.length, counts.gets]).toEqual([null, 1, 1])
  })

  it('notices that the base which stays was damaged while deletes were refused', () => {
    const { context, prune, objects, world, scheduler } = steady(1_001)
    const pruner = new Pruner(context, 1)
    world.isLocked = () => true
    prune(pruner, 2_000)
    objects.put(objects.names[1]!, Uint8Array.of(2))
    world.isLocked = () => false
    scheduler.runUntil(dayMs + 1)
    expect([prune(pruner, 2_000), objects.names.length]).toEqual([expect.stringContaining('is damaged'), 1_002])
  })

  it('deletes one base or eight segments at a time', () => {
    const { context, prune, counts, scheduler } = steady(2_001)
    const deleteSlowly = (name: string) => timer(100, scheduler).pipe(mergeMap(() => context.sink.delete(name)))
    prune(new Pruner({ ...context, sink: { ...context.sink, delete: deleteSlowly } }, 1), 3_000)
    scheduler.runUntil(450)
    expect(counts.deletes).toBe(1 + 1 + 8 + 8)
  })

  it.each([1, 2, 500])('stops after %i deletes if its clock is in doubt, leaves no gap, and goes on after a restart', (deletes) => {
    const { context, prune, counts, objects } = steady(2_100)
    prune(new Pruner({ ...context, mayPrune: () => counts.deletes < deletes }, 1), 2_050)
    expect([counts.deletes, findRanges(takeInventories(objects.list('', ''))[0]!).length]).toEqual([deletes, 1])
    prune(new Pruner(context, 1), 2_050)
    expect(objects.names).toHaveLength(100)
  })

  it('leaves exactly the last chain of an archive of 0.5.0', () => {
    const stored = Object.entries(JSON.parse(readFileSync('test/releases/archive-1.json', 'utf8')) as Record<string, string>)
    const { context, prune, objects } = virtualSink([], stored[0]![0].split('/')[0])
    for (const [name, base64] of stored) objects.put(name, Buffer.from(base64, 'base64'))
    const all = parseListing(objects.list('', ''))
    const last = all.findLast(isBase)!
    prune(new Pruner(context, dayMs), last.timeMs + dayMs)
    expect(objects.names).toHaveLength(all.length)
    prune(new Pruner(context, dayMs), last.timeMs + 365 * dayMs)
    expect(parseListing(objects.list('', ''))).toEqual([last, ...all.filter(({ index }) => index > last.index)])
  })
})
