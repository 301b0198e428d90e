import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { scanMachine } from 'rxraft'
import { logIndex } from '../../src/raft/ids.js'
import { firstReplica, type Replica } from '../../src/scan/replica.js'
import { unsharedBytes } from '../../src/unshared.js'
import { History } from '../../streams/scan/history.js'
import { userCodeOf } from '../../streams/scan/userCode.js'

const code = userCodeOf(
  scanMachine((state: unknown) => state, 0),
  undefined,
  () => undefined,
)
const seed = firstReplica(code) as Replica
const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => from + i)

/** A state that claims this size, and takes little. */
const buffer = new ArrayBuffer(8 << 20)
const ofMiB = (size: number) => () => new Uint8Array(buffer, 0, size << 20)

const historyOf = (stateAt: (index: number) => unknown, answerAt?: () => unknown) => {
  const history = new History(code as never, { index: logIndex(0), replica: seed })
  const apply = (count: number) => {
    for (let i = 0; i < count; i++) {
      const { index, replica } = history.checkpoints.present
      const after = { ...seed, value: either.right(stateAt(index + 1)) }
      history.applied(logIndex(index + 1), replica, { replica: after, verdict: answerAt ? { answer: { value: answerAt() } } : {} })
    }
  }
  const all = () => range(1, history.checkpoints.present.index)
  const kept = () => all().filter((index) => history.applicationAt(index) !== undefined)
  const checkpoints = () => [...new Set(all().map((index) => history.checkpoints.at(index).index))]
  return { history, apply, kept, checkpoints }
}

describe('an application', () => {
  it('stays until the last reader has passed it, or has left', () => {
    const { history, apply, kept } = historyOf((index) => index)
    const [fast, slow] = [history.join(), history.join()]
    apply(5)
    for (const index of range(1, 5)) fast.moveTo(index)
    slow.moveTo(1)
    expect(kept()).toEqual([2, 3, 4, 5])
    slow.moveTo(4)
    expect(kept()).toEqual([5])
    slow.leave()
    expect(kept()).toEqual([])
  })

  it('stays for a reader that has gone back to a checkpoint', () => {
    const { history, apply, kept } = historyOf((index) => index)
    const live = history.join()
    apply(3)
    const resumed = history.join()
    resumed.moveTo(1)
    live.moveTo(3)
    expect(kept()).toEqual([2, 3])
    resumed.moveTo(3)
    expect(kept()).toEqual([])
  })

  it('that one reader has replayed stays only for the others behind it', () => {
    const { history, apply, kept } = historyOf((index) => index)
    apply(3)
    const [first, second] = [history.join(), history.join()]
    first.moveTo(0)
    second.moveTo(1)
    for (const index of range(1, 3)) {
      history.replayed(logIndex(index), seed, { replica: seed, verdict: {} })
      first.moveTo(index)
    }
    expect(kept()).toEqual([2, 3])
  })

  it.each([
    ['small states', (index: number) => index, undefined, 1_024],
    ['states of 1 MiB', ofMiB(1), undefined, 31],
    ['states that share 8 MiB', ((shared) => (index: number) => ({ shared, index }))(ofMiB(8)()), undefined, 1_024],
    ['answers of 32,768 characters', (index: number) => index, () => 'x'.repeat(1 << 15), 509],
  ])('makes room for newer ones while a reader stalls: %s', (_, stateAt, answerAt, count) => {
    const { history, apply, kept } = historyOf(stateAt, answerAt)
    history.join()
    apply(1_500)
    expect(kept()).toEqual(range(1_501 - count, 1_500))
  })
})

it('the oldest checkpoints go if the states are large, also those of snapshots', () => {
  const [small, large] = [historyOf(ofMiB(1)), historyOf(ofMiB(8))]
  for (const { history, apply } of [small, large]) {
    apply(10)
    history.checkpoints.noteSnapshot(history.checkpoints.present)
    apply(8_100)
  }
  expect(small.checkpoints()).toEqual([0, 10, 4_096, 6_144, 7_168, 7_680, 7_936, 8_000, 8_064, 8_110])
  expect(large.checkpoints()).toEqual([0, 7_168, 7_680, 7_936, 8_000, 8_064, 8_110])
})

describe('a replay of a state that is larger than the room', () => {
  const large = () => range(1, 5).map(ofMiB(8))
  const replay = (stateAt: (index: number) => unknown) => {
    const at = (index: number, state: unknown) => ({ index: logIndex(index), replica: { ...seed, value: either.right(state) } })
    const { checkpoints } = new History(code as never, at(1_000, large()))
    for (const index of range(1, 999)) checkpoints.note(at(index, stateAt(index)))
    return [...new Set(range(1, 1_000).map((index) => checkpoints.at(index).index))]
  }

  it('leaves checkpoints, although they share nothing with the state of the server', () => {
    const rows = large()
    expect(replay((index) => ({ rows, index }))).toEqual([0, 512, 768, 896, 1_000])
  })

  it('weighs at most one state of each block', () => {
    const weighed = new Set<number>()
    const noting = (index: number) => ({
      rows: large(),
      get index() {
        return weighed.add(index).size
      },
    })
    const { checkpoints } = new History(code as never, { index: logIndex(1_000), replica: seed })
    for (const index of [896, ...range(1, 895)])
      checkpoints.note({ index: logIndex(index), replica: { ...seed, value: either.right(noting(index)) } })
    expect([...weighed]).toEqual([896, 512, 768])
  })
})

describe('unsharedBytes', () => {
  const rows = range(1, 1_000).map((id) => ({ id, text: 'x'.repeat(1_000) }))
  class Box {
    readonly self = this
    constructor(readonly rows: unknown) {}
  }

  it.each([
    ['an array', (items: typeof rows) => items],
    ['a record', (items: typeof rows) => Object.fromEntries(items.map((row) => [row.id, row]))],
    ['a Map', (items: typeof rows) => new Map(items.map((row) => [row.id, row]))],
    ['a Set', (items: typeof rows) => new Set(items)],
    ['an instance with a cycle', (items: typeof rows) => new Box(items)],
  ])('counts the rows of %s, except those that have only moved', (_, make) => {
    expect(unsharedBytes(make(rows), undefined)).toBeGreaterThan(1e6)
    expect(unsharedBytes(make(rows), make([...rows.slice(1), { id: 0, text: '' }]))).toBeLessThan(60_000)
  })

  it('runs no getter of an instance', () => {
    const get = () => {
      throw new Error('read')
    }
    expect(unsharedBytes(Object.defineProperty(new Box(null), 'lazy', { get, enumerable: true }), null)).toBeLessThan(500)
  })
})
