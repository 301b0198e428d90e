import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { Subject } from 'rxjs'
import { StatesObservable } from '../../../streams/base/rx/states.js'
import { scanMachine } from '../../../streams/index.js'
import { slice, type Table, table } from '../../../streams/store.js'
import { scanCluster } from '../../scan/cluster.js'
import { running } from '../../products/store/cluster.js'

const mebibyte = new Uint8Array(1 << 20)

/** Each state holds a mebibyte of its own, unless it `isShared`. */
const loopOver = ({ isShared = false } = {}) => {
  const state$ = new Subject<{ n: number; bytes: Uint8Array }>()
  const clock = { ms: 0, now: () => clock.ms }
  const loop = new StatesObservable(state$, { scheduler: clock })[Symbol.asyncIterator]()
  let n = 0
  const emit = (count: number, everyMs: number) => {
    for (let i = 0; i < count; i++) {
      clock.ms += everyMs
      state$.next({ n: ++n, bytes: isShared ? mebibyte : mebibyte.subarray() })
    }
  }
  const rest = async () => {
    state$.complete()
    return (await Array.fromAsync(loop)).map(({ n }) => n)
  }
  return { loop, emit, rest }
}

describe('a loop over states', () => {
  it('gets every state of a burst', async () => {
    const { emit, rest } = loopOver()
    emit(100_000, 0)
    expect(await rest()).toHaveLength(100_000)
  })

  it('gets every state while it keeps reading, although it is behind', async () => {
    const { loop, emit, rest } = loopOver()
    for (let i = 0; i < 20; i++) {
      emit(10, 90)
      await loop.next()
    }
    expect(await rest()).toHaveLength(180)
  })

  it.each([
    ['are few', 15, false],
    ['share their memory', 1_000, true],
  ])('loses nothing in a stall if its states %s', async (_, count, isShared) => {
    const { emit, rest } = loopOver({ isShared })
    emit(count, 1_000)
    expect(await rest()).toHaveLength(count)
  })

  it('skips to the newest state in a stall, and gets each state again when it reads', async () => {
    const { loop, emit, rest } = loopOver()
    emit(100, 20)
    expect((await loop.next()).value).toMatchObject({ n: 100 })
    emit(3, 20)
    expect(await rest()).toEqual([101, 102, 103])
  })

  it('has a bound if it is always too slow', async () => {
    const { loop, emit, rest } = loopOver()
    for (let i = 0; i < 100; i++) {
      emit(10, 10)
      await loop.next()
    }
    const unread = await rest()
    expect([unread.length <= 257, unread.at(-1)]).toEqual([true, 1_000])
  })
})

describe('a stalled loop skips', () => {
  const textOf = (n: number) => String(n).padEnd(400_000, 'x')

  it('at the value$ of a scan', async () => {
    const { deploy, send, servers } = scanCluster()
    deploy({
      stateMachine: scanMachine(
        (_: { n: number; text: string }, n: number) => ({ n, text: textOf(n) }),
        { n: 0, text: '' },
        { result: () => null },
      ),
    })
    const loop = servers[1]!.value$[Symbol.asyncIterator]()
    for (let n = 1; n <= 30; n++) send(0, [n])
    expect((await loop.next()).value).toMatchObject({ n: 30 })
  })

  it('at a store whose rows are in a table', async () => {
    const notes = slice({
      name: 'notes',
      initial: table<{ text: string }>(),
      reducers: (reducer) => ({ put: reducer(t.number, (rows, n) => rows.set('a', { text: textOf(n) })) }),
    })
    const { endOf, store } = running({ notes })
    const { state$, optimistic$ } = store('n2')
    const loops = [state$, optimistic$].map((states) => states[Symbol.asyncIterator]())
    for (let n = 1; n <= 60; n++) endOf(notes.put(n))
    for (const loop of loops)
      expect(((await loop.next()).value as { notes: Table<{ text: string }> }).notes.get('a')!.text.slice(0, 3)).toBe('60x')
  })
})
