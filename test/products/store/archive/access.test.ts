import { describe, expect, it } from '@jest/globals'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { interval, lastValueFrom, NEVER, type Observable, take, toArray } from 'rxjs'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { type ArchiveSink, openArchive } from '../../../../streams/node.js'
import { listNewestChains } from '../../../../streams/products/store/archive/access.js'
import { callSink } from '../../../../streams/products/store/archive/calls.js'
import { base, begun, cleared, declined, deleted, entries, founded, renamed, segment, sinkWith, whole } from './recorded.js'

const all = <T>(value$: Observable<T>) => lastValueFrom(value$.pipe(toArray()))

/** Lets virtual time pass until the work has ended. */
const inVirtualTime = async <T>(work: (scheduler: VirtualScheduler) => Promise<T>): Promise<T> => {
  const scheduler = new VirtualScheduler()
  const result = work(scheduler)
  const ended = Promise.allSettled([result])
  while ((await Promise.race([ended, nextTurn()])) === undefined) scheduler.step()
  return result
}

const problemsOf = async (sink: ArchiveSink, scheduler: VirtualScheduler) =>
  (await all((await openArchive(sink, { scheduler })).verify())).filter(({ _tag }) => _tag === 'Problem')

it('each report of progress renews the time limit of a call', () => {
  const scheduler = new VirtualScheduler()
  let failedAt = 0
  callSink(scheduler, 60, ({ onProgress }) => {
    interval(50, scheduler).pipe(take(10)).subscribe(onProgress)
    return NEVER
  }).subscribe({ error: () => (failedAt = scheduler.now()) })
  scheduler.runUntil(1_000)
  expect(failedAt).toBe(560)
})

describe('a sink that fails to deliver segments', () => {
  const failingUntil = (scheduler: VirtualScheduler, endMs: number): ArchiveSink => {
    const sink = sinkWith(whole)
    return {
      ...sink,
      get: (name) => (name.includes('/log/') && scheduler.now() < endMs ? Promise.reject(new Error('503')) : sink.get(name)),
    }
  }

  it('for 55 seconds goes unnoticed', () =>
    inVirtualTime(async (scheduler) => {
      const archive = await openArchive(failingUntil(scheduler, 55_000), { scheduler })
      expect(await archive.stateAt({ latest: true })).toMatchObject({ index: cleared })
    }))

  it('for good causes no finding, no earlier moment and no skipped change', () =>
    inVirtualTime(async (scheduler) => {
      const archive = await openArchive(failingUntil(scheduler, Infinity), { scheduler })
      const failure = { message: expect.stringMatching(/The sink fails.*503/), candidates: [] }
      await expect(archive.stateAt({ latest: true })).rejects.toMatchObject(failure)
      expect(scheduler.now()).toBeLessThan(75_000)
      await expect(all(archive.verify())).rejects.toMatchObject(failure)
      await expect(all(archive.changes({ onUnreadable: () => undefined }))).rejects.toMatchObject(failure)
    }))
})

describe('a sink that withholds one segment', () => {
  const withheld = segment(founded, renamed)
  const chain = [base(begun), segment(begun, founded), withheld]
  const withholding = (sink: ArchiveSink): ArchiveSink => ({
    ...sink,
    get: (name) => (name === withheld.object.name ? Promise.reject(new Error('bad decrypt')) : sink.get(name)),
  })
  const named = { message: expect.stringContaining(`${withheld.object.name} cannot be read: bad decrypt`) }

  it('ends neither verify nor a search with onUnreadable, and causes no offer of an earlier moment', () =>
    inVirtualTime(async (scheduler) => {
      const sink = withholding(sinkWith([...chain, segment(renamed, deleted), base(deleted), segment(deleted, declined)]))
      expect(await problemsOf(sink, scheduler)).toMatchObject([named])
      const archive = await openArchive(sink, { scheduler })
      const errors: unknown[] = []
      const changes = await all(archive.changes({ onUnreadable: (error) => errors.push(error) }))
      expect([errors, changes.at(-1)]).toMatchObject([[named], { index: declined }])
      await expect(archive.stateAt({ index: renamed })).rejects.toMatchObject({ ...named, candidates: [] })
    }))

  it('stops no restore that can do without it', () =>
    inVirtualTime(async (scheduler) => {
      const archive = await openArchive(withholding(sinkWith([...chain, base(renamed)])), { scheduler })
      expect(await archive.stateAt({ latest: true })).toMatchObject({ index: renamed })
    }))
})

it('a sink that misses its file of keys for a moment has lost no object', () =>
  inVirtualTime(async (scheduler) => {
    const sink = sinkWith(whole)
    const noKeys = Object.assign(new Error('no such file'), { code: 'ENOENT' })
    const get: ArchiveSink['get'] = (name) => (scheduler.now() < 100 ? Promise.reject(noKeys) : sink.get(name))
    expect(await problemsOf({ ...sink, get }, scheduler)).toEqual([])
  }))

describe('verify', () => {
  const expired = [base(begun), base(renamed), segment(begun, founded), segment(founded, renamed), segment(renamed, deleted)]
  const kept = [base(deleted), segment(deleted, declined)]

  it.each([150, 700])('finds no problem, whenever retention begins to delete an object each %i ms', async (everyMs) => {
    for (let beginsAt = -5 * everyMs; beginsAt < 1_500; beginsAt += 100) {
      const problems = await inVirtualTime((scheduler) => {
        const present = () => {
          scheduler.moveTo(scheduler.now() + 100)
          return sinkWith([...expired.filter((_, at) => scheduler.now() < beginsAt + at * everyMs), ...kept])
        }
        return problemsOf(
          { ...present(), get: (name) => present().get(name), list: (prefix, after) => present().list(prefix, after) },
          scheduler,
        )
      })
      expect([beginsAt, problems]).toEqual([beginsAt, []])
    }
  })

  it.each([1, 3, 5, 6])('still names object %i if it vanishes while an older base stays', (at) =>
    inVirtualTime(async (scheduler) => {
      const objects = [...expired, ...kept]
      const { name } = objects[at]!.object
      const sink = sinkWith(objects)
      const losing: ArchiveSink = { ...sink, get: (wanted) => sink.delete(name).then(() => sink.get(wanted)) }
      expect(await problemsOf(losing, scheduler)).toMatchObject([{ message: expect.stringContaining(name) }])
    }),
  )
})

it('the latest moment needs only the newest chain of each history', async () => {
  const newest = [base(deleted), segment(renamed, deleted), segment(deleted, declined), base(begun, 'shop-10'), base(begun, 'shop-1-a')]
  const sink = sinkWith([base(begun), segment(begun, renamed), ...newest])
  await sink.put('notes', Uint8Array.of(1))
  const listed = await listNewestChains({ sink, scheduler: new VirtualScheduler() }, '')
  expect(listed.map(({ name }) => name).sort()).toEqual(newest.map(({ object }) => object.name).sort())
})

it.each([
  [entries[0]!.index, false],
  [begun, true],
])('a search from before a first base at entry %i has a gap only if commands precede that base', async (index, isGap) => {
  const archive = await openArchive(sinkWith([base(index), segment(index, declined)]))
  expect((await all(archive.changes({ since: -1 })))[0]).toMatchObject({ _tag: 'State', isGap })
})
