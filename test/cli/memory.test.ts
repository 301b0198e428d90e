import { describe, expect, it } from '@jest/globals'
import { of } from 'rxjs'
import { firstLimits, snapshotsFor, tooLittleMemory } from '../../cli/server/firstLimits.js'
import { shareOf } from '../../cli/server/memory.js'
import { memoryWarnings } from '../../cli/server/warnings.js'
import { limitsFrom, unlimited } from '../../src/products/kv/limits.js'
import { emptyStore } from '../../src/products/kv/store.js'
import { IterableObservable } from '../../streams/base/rx/iterable.js'
import { record } from '../products/kv/server/cluster.js'

const MiB = 2 ** 20
const large = { heap: 4_096 * MiB, total: 65_536 * MiB }

describe('the first limits of a store in memory', () => {
  it.each([
    { title: 'a small heap', memory: { ...large, heap: 96 * MiB }, groups: 1 },
    { title: 'a small container', memory: { ...large, total: 256 * MiB }, groups: 1 },
    { title: 'nine groups', memory: { ...large, heap: 256 * MiB }, groups: 9 },
    { title: 'three servers in a process', memory: shareOf(large, 3), groups: 1 },
  ])('leave half of $title free, and get no warning', ({ memory, groups }) => {
    const limits = limitsFrom(firstLimits(false, memory, groups))
    const allowed = groups * (limits.maxLiveBytes + limits.maxHistoryBytes)
    expect(allowed).toBeLessThan(Math.min(memory.heap / 2, memory.total / 2))
    expect(tooLittleMemory(memory, Array(groups).fill(limits))).toBeNull()
  })

  it('do not count for a store on the disk', () => {
    expect(firstLimits(true, large)).toMatchObject({ maxLiveBytes: unlimited, maxHistoryBytes: unlimited })
  })
})

it('a server with little memory for each group keeps shorter logs', () => {
  expect([snapshotsFor({ ...large, heap: 96 * MiB }, 9), snapshotsFor(large, 9)]).toEqual([
    { everyBytes: 4 * MiB, everyEntries: 4_096 },
    {},
  ])
})

it('a server says once that the limits in its log are too large for it', () => {
  const set = { ...emptyStore(firstLimits(false, large)), areLimitsSet: true }
  const store$ = new IterableObservable(of(emptyStore(), set, { ...set }))
  const said = record(memoryWarnings(of([{ store$ }]), { ...large, total: 512 * MiB }, {}))
  expect(said.values).toEqual([expect.stringMatching(/allow 2\.\d GB .* about 101 MB.*rxraft limits/)])
})
