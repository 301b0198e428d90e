import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, EMPTY, map, NEVER, of, timer } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { apply } from '../../../../src/products/kv/apply.js'
import { logIndex } from '../../../../src/raft/ids.js'
import { historyId } from '../../../../src/products/kv/ids.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { beginning, type BeginningOptions } from '../../../../streams/products/kv/server/beginning.js'

const read = { _tag: 'Read', index: logIndex(1), value: null } as const
const overloaded = { _tag: 'Overloaded', limit: 'maxReads' } as const

/** The times at which a leader that gets these answers to its reads begins a history. */
const begun = (
  answers: ReadonlyArray<typeof read | typeof overloaded>,
  before = emptyStore(),
  limits: Pick<BeginningOptions, 'firstLimits' | 'version$'> = { firstLimits: null, version$: NEVER },
): ReadonlyArray<number> => {
  const scheduler = new TestScheduler((actual, expected) => expect(actual).toEqual(expected))
  const times: number[] = []
  const left = [...answers]
  let store = before
  const propose = (command: Uint8Array) => {
    times.push(scheduler.now())
    store = apply(store, store.appliedIndex + 1, command).store
    return { progress$: EMPTY }
  }
  scheduler.run(({ hot }) => {
    const role$ = hot<'Leader' | 'Follower'>('f-l', { f: 'Follower', l: 'Leader' })
    const readIndex = () => (left.length === 0 ? NEVER : of(left.shift()!))
    const options = {
      role$,
      store: () => store,
      scheduler,
      random: () => 0.5,
      readIndex,
      propose,
      ...limits,
    } as unknown as BeginningOptions
    beginning(options).subscribe()
  })
  return times
}

it('the first leader begins the history of the store, once', () => {
  expect(begun([read, read])).toEqual([2])
})

it('a bound that was reached is waited for', () => {
  expect(begun([overloaded, read])).toEqual([102])
})

it('a later leader finds the history there', () => {
  const store = { ...emptyStore(), historyId: historyId('f'.repeat(16)) }
  expect(begun([read, read], store)).toEqual([])
})

describe('the first limits', () => {
  const named = { ...emptyStore(), historyId: historyId('f'.repeat(16)) }

  it('are begun once, when every server knows how', () => {
    const limits = { firstLimits: { maxValueBytes: 7 }, version$: of(5, 6) }
    expect(begun([read, read, read], named, limits)).toEqual([2])
    expect(begun([read, read, read], { ...named, areLimitsSet: true }, limits)).toEqual([])
  })

  it('come before the history, without which the store takes no write', () => {
    expect(begun([read, read], emptyStore(), { firstLimits: {}, version$: timer(50).pipe(map(() => 6)) })).toEqual([52, 52])
  })

  it('do not keep a store from its history while a server is down', () => {
    expect(begun([read, read], emptyStore(), { firstLimits: {}, version$: new BehaviorSubject(1) })).toEqual([2_002])
  })

  it('wait while an older server is a member', () => {
    expect(begun([read, read, read], named, { firstLimits: {}, version$: of(5) })).toEqual([])
  })
})
