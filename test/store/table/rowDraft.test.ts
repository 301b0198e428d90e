import { describe, expect, it } from '@jest/globals'
import fc from 'fast-check'
import { current, Immer, isDraft, produce } from 'immer'
import { draftRow } from '../../../src/store/table/rowDraft.js'
import { slice, table } from '../../../streams/store.js'
import { pureStore } from '../../../streams/testing.js'

type Row = Record<string, unknown>

const edits = {
  read: (row: Row, key: string) => row[key],
  assign: (row: Row, key: string, n: number) => (row[key] = n),
  nest: (row: Row, key: string, n: number) => (row[key] = [n]),
  push: (row: Row, key: string, n: number) => Array.isArray(row[key]) && row[key].push(n),
  remove: (row: Row, key: string) => Reflect.deleteProperty(row, key),
  look: (row: Row) => current(row),
}
const edit = fc.tuple(fc.constantFrom(edits.assign, ...Object.values(edits)), fc.constantFrom('a', 'b', 'list', 'added'), fc.nat(2))
const base = (): Row => ({ a: 0, b: 1, list: [0] })

describe('the draft of a row', () => {
  it('changes as a draft of immer does, also in the order of its keys', () =>
    fc.assert(
      fc.property(fc.array(edit, { maxLength: 5 }), (all) => {
        const recipe = (row: Row) => all.forEach(([apply, key, n]) => apply(row, key, n))
        const draft = draftRow(new Immer(), base(), () => undefined)
        recipe(draft.row as Row)
        expect(JSON.stringify(draft.changed() ?? base())).toBe(JSON.stringify(produce(base(), recipe)))
        expect(isDraft(draft.row)).toBe(true)
      }),
      { numRuns: 500 },
    ))

  it.each(['a', 'list'])('has no change after a read of %s', (key) => {
    const draft = draftRow(new Immer(), base(), () => undefined)
    edits.read(draft.row as Row, key)
    expect(draft.changed()).toBeUndefined()
  })
})

describe('a loop over a list in a row that the reducer has just set', () => {
  interface Order {
    lines: { cents: number }[]
    total: number
  }
  const newLines = (): Order['lines'] => Array.from({ length: 500 }, () => ({ cents: 1 }))
  const totalAfter = (loop: (order: Order, kept: Order['lines']) => void, makeLines = newLines): number | undefined => {
    const orders = slice({
      name: 'orders',
      initial: table<Order>(),
      reducers: (reducer) => ({
        placed: reducer((rows) => {
          const lines = makeLines()
          rows.set('a', { lines, total: 0 })
          loop(rows.get('a')!, lines)
        }),
      }),
    })
    const { initial, reduce } = pureStore({ slices: { orders } })
    return reduce(initial, orders.placed()).state.orders.get('a')?.total
  }

  it('does not read the whole list in each turn', () => {
    let reads = 0
    const counted = new Proxy({ cents: 1 }, { ownKeys: (line) => (reads++, Reflect.ownKeys(line)) })
    const price = (order: Order): void => {
      for (let i = 0; i < 500; i++) order.total += order.lines[i]!.cents *= 2
    }
    expect(totalAfter(price, () => [...newLines(), counted])).toBe(1_000)
    expect(reads).toBeLessThan(500)
  })

  it.each([3, 200, 300, 499])('sees a change of the given list in turn %d, as plain JavaScript does', (turn) => {
    const sum = (order: Order, kept: Order['lines']): void => {
      for (let i = 0; i < 500; i++) {
        if (i === turn) kept[i]!.cents += 7
        order.total += order.lines[i]!.cents
      }
    }
    expect(totalAfter(sum)).toBe(507)
  })
})
