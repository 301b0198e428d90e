import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { produce } from 'immer'
import { RootReducer, newestRules } from '../../../../src/products/store/reduce/rootReducer.js'
import { toJson } from '../../../../src/values/json.js'
import { answer, slice, type SliceDraft, table } from '../../../../streams/store.js'
import { seeded } from '../../../../streams/testing/random.js'

afterEach(() => void jest.restoreAllMocks())

interface Line {
  n: number
  text?: string
  extra?: number
}
interface Order {
  lines: Line[]
  note?: string
}

const initial = table<Order>()
const linesOf = (length: number): Line[] => Array.from({ length }, (_, n) => ({ n }))

const reduce = (recipe: (orders: SliceDraft<typeof initial>) => unknown) => {
  const orders = slice({ name: 'orders', initial, reducers: (reducer) => ({ run: reducer((draft) => answer(recipe(draft))) }) })
  const root = new RootReducer({ orders })
  const { state, problem, reply } = root.reduce(root.initial, orders.run(), 1, newestRules)
  return { rows: toJson(state['orders']), problem, answer: JSON.stringify(reply?.value) }
}

describe('a loop over a row that its reducer has set', () => {
  type Body = (row: Order, i: number, source: Order) => unknown

  const serializedBy = (length: number, body: Body) => {
    const stringify = jest.spyOn(JSON, 'stringify')
    const { problem } = reduce((orders) => {
      const source = { lines: linesOf(length), note: 'é'.repeat(5 * length) }
      orders.set('a', source)
      for (let i = 0; i < length; i++) body(orders.get('a')!, i, source)
    })
    const characters = stringify.mock.results.reduce((sum, { value }) => sum + String(value).length, 0)
    stringify.mockRestore()
    expect(problem).toBeNull()
    return characters
  }

  it.each<[string, Body]>([
    ['edits each line', (row, i) => row.lines[i]!.n++],
    ['only reads', (row, i) => row.lines[i]!.n],
    ['adds lines', (row, n) => row.lines.push({ n })],
    ['replaces lines', (row, i) => (row.lines[i] = { ...row.lines[i]!, extra: 1 })],
    ['spreads the row', (row, i) => ({ ...row }).lines[i]!.n],
    ['reads a long text', (row, i) => row.note![i]],
    ['reads the source too', (row, i, source) => (row.lines[i]!.n += source.lines[i]!.n)],
    ['only reads both', (row, i, source) => row.lines[i]!.n + source.lines[i]!.n],
    ['has changed the source first', (row, i, source) => (i === 0 ? source.lines.push({ n: row.lines.length }) : row.lines[i]!.n++)],
  ])('takes linear work if it %s', (_, body) => {
    expect(serializedBy(800, body)).toBeLessThan(5 * serializedBy(200, body))
  })
})

describe('a large field of such a row', () => {
  /** `key` is a field that no earlier round has added, so that deleting it undoes the change. */
  type Use = (lines: Line[], i: number, key: string) => unknown
  const reads: ReadonlyArray<Use> = [
    (lines) => lines.length,
    (lines, i) => lines[i]!.n,
    (lines, i, key) => key in lines[i]!,
    (lines, i, key) => Object.hasOwn(lines[i]!, key),
    (lines, i) => Object.keys(lines[i]!).join(),
    (lines, i) => lines.indexOf(lines[i]!),
    (lines) => lines.map(({ n }) => n).join(),
  ]
  const changes: ReadonlyArray<readonly [change: Use, undo: Use]> = [
    [(lines, i) => lines[i]!.n++, (lines, i) => lines[i]!.n--],
    [(lines) => lines.push({ n: 9 }), (lines) => lines.pop()],
    [(lines, i, key) => Reflect.set(lines[i]!, key, 1), (lines, i, key) => Reflect.deleteProperty(lines[i]!, key)],
    [(lines) => lines.reverse(), (lines) => lines.reverse()],
  ]

  /** The source is changed through a list that the reducer has kept, so no accessor notices. */
  const programOf =
    (seed: number, text: string) => (orders: Pick<Map<string, Order>, 'get'> & { set(key: string, row: Order): unknown }) => {
      const random = seeded(seed)
      const below = (count: number) => Math.floor(random() * count)
      const lines = [...linesOf(2), { n: 2, text }]
      orders.set('a', { lines })
      const row = orders.get('a')!
      return ['first', 'second', 'third'].map((key) => {
        const read = () => reads[below(reads.length)]!(row.lines, below(3), key)
        const before = Array.from({ length: below(25) }, read)
        const [change, undo] = changes[below(changes.length)]!
        const target = below(3) === 0 ? row.lines : lines
        const i = below(3)
        change(target, i, key)
        const during = Array.from({ length: below(4) }, read)
        if (below(3) > 0) undo(target, i, key)
        return [before, during]
      })
    }

  it.each<[string, (row: Order) => Line[]]>([
    ['the row', (row) => produce(row, ({ lines }) => void (lines[0]!.n = 7)).lines],
    ['the field', (row) => produce(row.lines, (lines) => void (lines[0]!.n = 7))],
  ])('stays as it is if the reducer changes a copy of %s with `produce`', (_, copyOf) => {
    const reduced = reduce((orders) => {
      orders.set('a', { lines: linesOf(200) })
      return copyOf(orders.get('a')!)[0]!.n
    })
    expect(reduced).toEqual({ rows: toJson({ a: { lines: linesOf(200) } }), problem: null, answer: '7' })
  })

  it.each<[string, (line: Line) => Line]>([
    ['freeze', (line) => Object.freeze(line)],
    ['defineProperty', (line) => Object.defineProperty(line, 'n', { value: 0 })],
  ])('allows `Object.%s` after a change of its source', (_, use) => {
    const reduced = reduce((orders) => {
      const lines = linesOf(200)
      orders.set('a', { lines })
      const row = orders.get('a')!
      lines.pop()
      return use(row.lines[0]!).n
    })
    expect(reduced).toEqual({ rows: toJson({ a: { lines: linesOf(199) } }), problem: null, answer: '0' })
  })

  it('behaves as a small one does, also if a change of the source is read and then undone', () => {
    const long = 'x'.repeat(1_000)
    for (let seed = 1; seed <= 400; seed++) {
      const small = reduce(programOf(seed, 'x'))
      const large = reduce(programOf(seed, long))
      const plain = new Map<string, Order>()
      programOf(seed, 'x')(plain)
      // Changes from both sides fail the command. One that was undone may go unnoticed, but none may be lost.
      const isUnnoticed = small.problem !== null && large.problem === null
      const expected = isUnnoticed ? { rows: toJson(Object.fromEntries(plain)) } : small
      expect({ ...large, rows: large.rows.replace(long, 'x'), seed }).toMatchObject({ ...expected, seed })
    }
  })
})
