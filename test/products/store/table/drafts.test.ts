import { inspect } from 'node:util'
import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { current } from 'immer'
import { z } from 'zod'
import { type LogRules, newestRules, RootReducer, validateAtPage } from '../../../../src/products/store/reduce/rootReducer.js'
import { measureOf } from '../../../../src/values/measure.js'
import { stateIsFull } from '../../../../src/values/size.js'
import { toJson } from '../../../../src/values/json.js'
import { indexesOf, withCountedIndexes } from '../../../../src/products/store/table/counted.js'
import { atOnce } from '../../../../src/timeSlices.js'
import { answer, slice, type SliceDraft, tableFrom } from '../../../../streams/store.js'

afterEach(() => void jest.restoreAllMocks())

interface Row {
  n: number
  tags: string[]
  note?: string | undefined
}

const initial = {
  rows: tableFrom<Row>({ old: { n: 1, tags: [] } })
    .index('n')
    .index('tags'),
  cart: { tags: ['tea'], note: 'hot' } as Partial<Row>,
  recent: [] as unknown[],
}
type Shop = SliceDraft<typeof initial>
const row = (n = 0): Row => ({ n, tags: [] })

/** The end of one command with this reducer, and the slice after it as plain values. */
const after = (recipe: (draft: Shop) => unknown, terms: Partial<LogRules> = {}) => {
  const shop = slice({ name: 'shop', initial, reducers: (reducer) => ({ run: reducer((draft) => recipe(draft) as undefined) }) })
  const rootReducer = new RootReducer({ shop })
  const before = atOnce(withCountedIndexes(indexesOf(rootReducer.tables), rootReducer.initial))
  const { state, problem, reply, growth = 0 } = rootReducer.reduce(before, shop.run(), 1, { ...newestRules, ...terms })
  expect(growth).toBe(measureOf(state).bytes - measureOf(before).bytes)
  const plain = JSON.parse(toJson(state['shop'])) as { rows: Record<string, Row>; cart: unknown; recent: unknown }
  return { ...plain, problem, answer: reply?.value, shop: state['shop'] as typeof initial }
}
const former = { logFormat: 3 }

describe('a draft that is made on demand', () => {
  it('is the same through `current`, and another one in each command', () => {
    const seen = new Set()
    const recipe = (draft: Shop) => answer([current(draft).rows === draft.rows, seen.add(draft.rows).size])
    expect([after(recipe).answer, after(recipe).answer]).toEqual([
      [true, 1],
      [true, 2],
    ])
  })

  it('shows its latest values in `console.log`', () => {
    const { answer: shown } = after(({ rows }) => {
      const old = rows.get('old')!
      old.n = 2
      const flat = inspect(old)
      old.tags.push('a')
      return answer([flat, inspect(old), inspect(rows)])
    })
    expect(shown).toEqual(
      ['{ n: 2, tags: [] }', "{ n: 2, tags: [ 'a' ] }", "Table(1) { 'old' => { n: 2, tags: [ 'a' ] } }"].map((text) =>
        expect.stringContaining(text),
      ),
    )
  })

  it('takes back an assignment that a search has stored', () => {
    const { rows } = after((draft) => {
      const old = draft.rows.get('old')!
      old.n = 2
      old.n = draft.rows.by('n', 2).size
      return answer(old.tags.length)
    })
    expect(rows['old']).toEqual(row(1))
  })

  it('counts the entries of an untouched index anew when a row gets a wide character', () => {
    const grown = (note: string) => measureOf(after(({ rows }) => void (rows.get('old')!.note = note)).shop).bytes
    const remade = after(({ rows }) => {
      rows.clear()
      rows.set('old', { ...row(1), note: '€' })
    })
    expect(grown('€')).toBe(measureOf(remade.shop).bytes)
  })
})

describe('an object that is given to `set`', () => {
  const paying = (empty: Row) => (draft: Shop) => {
    for (const id of ['ann', 'ben']) {
      draft.rows.set(id, empty)
      draft.rows.get(id)!.n += 1
      draft.rows.get(id)!.tags.push(id)
    }
  }

  it('is not changed through `get`, so it leaks into no other row', () => {
    const empty = row()
    const { rows } = after(paying(empty))
    expect([rows['ann'], rows['ben'], empty]).toEqual([{ n: 1, tags: ['ann'] }, { n: 1, tags: ['ben'] }, row()])
    expect(after(paying(row()), former).rows['ann']).toEqual({ n: 2, tags: ['ann', 'ben'] })
  })

  it('can still be changed by the reducer, before and after a `get`', () => {
    const { rows } = after(({ rows }) => {
      const own = row()
      rows.set('a', own)
      own.n = 1
      const drafted = rows.get('a')!
      own.n += 1
      drafted.n *= 10
      own.tags.push('x')
      own.note = 'late'
    })
    expect(rows['a']).toEqual({ n: 20, tags: ['x'], note: 'late' })
  })

  it('loses no change in silence', () => {
    const { problem } = after(({ rows }) => {
      const own = row()
      rows.set('a', own)
      const { tags } = own
      rows.get('a')!.tags.push('x')
      tags.push('y')
    })
    expect(problem).toContain('both through `get`')
  })

  it('shows the changes through `get`, and takes more', () => {
    const end = after(({ rows, recent }) => {
      const own = row()
      rows.set('a', own)
      recent.push(own)
      rows.get('a')!.n += 5
      own.n += 5
      rows.get('a')!.note = 'new'
      return answer([own, structuredClone(rows.get('a')), current(rows.get('a'))])
    })
    const expected = { ...row(10), note: 'new' }
    expect([end.answer, end.recent, end.rows['a']]).toEqual([Array(3).fill(expected), [expected], expected])
  })

  const promoting =
    (template: () => Row, again: (row: Row) => Row) =>
    ({ rows }: Shop) => {
      const member = template()
      rows.set('owner', member)
      rows.get('owner')!.note = 'admin'
      rows.set('guest', again(member))
    }

  it.each([(one: Row) => one, (one: Row) => ({ ...one })])('passes no change on if it is a constant (%#)', (again) => {
    const constant = row()
    const { rows } = after(promoting(() => constant, again))
    expect([rows['owner']!.note, rows['guest'], Object.keys(constant)]).toEqual(['admin', row(), ['n', 'tags']])
  })

  it('fails its command if it may be meant as a row or as a template', () =>
    expect(after(promoting(row, (one) => ({ ...one }))).problem).toContain('went into `set` again'))

  it('fails its command too if a clone takes a changed list along', () => {
    const { problem } = after(({ rows }) => {
      const member = row()
      rows.set('owner', member)
      rows.get('owner')!.tags.push('admin')
      rows.set('guest', structuredClone(member))
    })
    expect(problem).toContain('went into `set` again')
  })

  it.each(['before', 'after'])('fails a renaming that would lose a change, with the delete %s the set', (when) => {
    const renaming =
      (source: () => Row) =>
      ({ rows }: Shop) => {
        const own = source()
        rows.set('a', own)
        rows.get('a')!.n = 5
        if (when === 'before') rows.delete('a')
        rows.set('b', own)
        rows.delete('a')
      }
    const constant = row()
    expect(after(renaming(row)).problem).toContain('went into `set` again')
    expect(after(renaming(() => constant)).rows['b']).toEqual(row())
  })

  it.each([(one: Row) => one, (one: Row) => ({ ...one })])(
    'can be saved again under its key, which resets only a constant (%#)',
    (again) => {
      const saving =
        (source: () => Row) =>
        ({ rows }: Shop) => {
          const own = source()
          rows.set('a', own)
          rows.get('a')!.n = 5
          rows.set('a', again(own))
        }
      const constant = row()
      expect([after(saving(row)).rows['a'], after(saving(() => constant)).rows['a'], constant]).toEqual([row(5), row(), row()])
    },
  )

  it('names `structuredClone` if that gets the whole slice', () =>
    expect(after((draft) => void structuredClone(draft)).problem).toContain('`structuredClone` copies no'))

  it('gains no key if it is a constant', () => {
    const constant = row()
    const end = after(({ rows }) => {
      rows.set('a', constant)
      rows.get('a')!.note = 'new'
      return answer(Object.keys(constant))
    })
    expect(end.answer).toEqual(['n', 'tags'])
  })

  it.each(['push', 'pop', 'shift', 'unshift'] as const)('may be a list that gets a %s after `get`', (method) => {
    const change = ({ rows }: { rows: Map<string, number[]> }) => {
      const list = [1, 2, 3]
      rows.set('a', list)
      const before = [...rows.get('a')!]
      list[method](4)
      return [before, [...rows.get('a')!]]
    }
    expect(after((draft) => answer(change(draft as never))).answer).toEqual(change({ rows: new Map() }))
  })

  it('is not taken for the template of a row that only has the same value', () =>
    expect(after(promoting(row, (one) => ({ ...row(), note: one.note }))).rows['guest']!.note).toBe('admin'))

  it('makes the reducer run again only if that reads a changed field of it', () => {
    const runsOf = (field: keyof Row, rules = {}) => {
      const recipe = jest.fn(({ rows }: Shop) => {
        const own = row()
        rows.set('a', own)
        rows.get('a')!.n++
        return answer(own[field])
      })
      after(recipe, rules)
      return recipe.mock.calls.length
    }
    expect([runsOf('tags'), runsOf('n'), runsOf('n', former)]).toEqual([1, 2, 1])
  })

  it('leaves `structuredClone` as it was', () => {
    const clone = structuredClone
    expect([after(({ rows }) => answer(structuredClone([rows.get('old')]))).answer, structuredClone]).toEqual([[row(1)], clone])
  })

  it('is frozen at the end, and so is one that is assigned to a field', () => {
    const [given, tags] = [row(), ['x']]
    after(({ rows }) => void (rows.set('a', given), (rows.get('old')!.tags = tags)))
    expect([given.tags, tags].map(Object.isFrozen)).toEqual([true, true])
  })
})

describe('a row may also be in the slice', () => {
  it('as a new object with a part of the slice', () => {
    const ordering = (draft: Shop): void => {
      const order = { n: 2, tags: draft.cart.tags! }
      draft.rows.set('a', order)
      draft.recent.push(order)
      draft.cart.tags = []
    }
    expect(after(ordering)).toMatchObject({
      problem: null,
      rows: { a: { tags: ['tea'] } },
      recent: [{ tags: ['tea'] }],
      cart: { tags: [] },
    })
    expect(after(ordering, former).problem).not.toBeNull()
  })

  it('as a draft with a part of the slice', () => {
    const end = after((draft) => {
      draft.rows.get('old')!.tags = draft.cart.tags!
      draft.recent.push(draft.rows.get('old'))
    })
    expect(end).toMatchObject({ problem: null, rows: { old: { tags: ['tea'] } }, recent: [{ tags: ['tea'] }] })
  })
})

describe('bytes in a row', () => {
  const zero = new Uint8Array(2)
  const writing = ({ rows }: Shop) => {
    const loose = rows as unknown as { set(key: string, row: unknown): void; get(key: string): Uint8Array & { bits: Uint8Array } }
    loose.set('inside', Object.freeze({ bits: zero }))
    loose.set('whole', zero)
    loose.get('inside').bits[1] = 7
    loose.get('whole')[0] = 9
  }

  it('take a write, which does not reach the bytes that were given', () => {
    const { rows } = after(writing).shop
    expect([rows.get('inside'), rows.get('whole'), [...zero]]).toEqual([{ bits: Uint8Array.of(0, 7) }, Uint8Array.of(9, 0), [0, 0]])
  })
})

it.each([false, true])('a far index of a list in a row is refused at once (the row is only in the slice: %s)', (isMoved) => {
  const { problem } = after(({ rows, recent }) => {
    rows.get('old')!.tags[2e7] = 'x'
    if (!isMoved) return
    recent.push(rows.get('old'))
    rows.delete('old')
  })
  expect(problem).toContain('far beyond its end')
})

describe('a search', () => {
  it.each<[string, (rows: Shop['rows']) => () => unknown]>([
    [
      'an array that was taken out',
      (rows) =>
        (
          (tags) => () =>
            tags.push('x')
        )(rows.get('old')!.tags),
    ],
    ['the object given to `set`', (rows, own = row()) => (rows.set('a', own), () => (own.tags = ['x']))],
    ['that object after a `get`', (rows, own = row()) => (rows.set('a', own), rows.get('a'), () => own.tags.push('x'))],
    ['an array that was assigned', (rows, tags: string[] = []) => ((rows.get('old')!.tags = tags), () => tags.push('x'))],
  ])('sees a change through %s', (_, prepare) => {
    const searching = ({ rows }: Shop) => {
      const change = prepare(rows)
      const before = rows.by('tags', 'x').size
      change()
      return answer([before, rows.by('tags', 'x').size])
    }
    expect([after(searching).answer, after(searching, former).answer]).toEqual([
      [0, 1],
      [0, 0],
    ])
  })

  it('among thousands of given rows sees a change of the newest and of the oldest', () => {
    const changing = (at: number) => (draft: Shop) => {
      const own = Array.from({ length: 1_100 }, (_, i) => row(i))
      own.forEach((one, i) => draft.rows.set(`r${i}`, one))
      draft.rows.by('n', -1)
      own.at(at)!.n = -1
      return answer(draft.rows.by('n', -1).size)
    }
    expect([after(changing(-1)).answer, after(changing(0)).answer]).toEqual([1, 1])
  })

  const importing = (rows: Shop['rows'], length: number) =>
    Array.from({ length }, (_, i) => {
      const own = row(-1 - i)
      if (rows.by('n', own.n).size === 0) rows.set(`r${i}`, own)
      return own
    })

  it('lets an import number its rows afterwards', () => {
    const end = after(({ rows }) => importing(rows, 1_200).forEach((own, i) => (own.n = i)))
    expect([end.problem, [...end.shop.rows.by('n', 7).keys()]]).toEqual([null, ['r7']])
  })

  it('is refused if thousands of searches would each have to look at thousands of rows', () => {
    const { problem } = after(({ rows }) => importing(rows, 2_500).forEach((own) => (own.n = rows.by('n', 0).size)))
    expect(problem).toContain('may have missed')
  })
})

describe('`undefined` and -0', () => {
  const odd = (draft: Shop) => {
    draft.cart.note = undefined
    draft.cart.n = Math.round(-0.1)
    draft.recent.push(-0, { note: undefined })
    draft.rows.set('a', { n: -0, tags: [], note: undefined })
    return answer({ n: -0, note: undefined })
  }

  it('are absent and 0 in a slice, a row and an answer', () => {
    const { shop, answer } = after(odd)
    expect([Object.entries(shop.cart), shop.recent[0], Object.keys(shop.recent[1]!)]).toEqual([
      [
        ['tags', ['tea']],
        ['n', 0],
      ],
      0,
      [],
    ])
    expect([Object.entries(shop.rows.get('a')!), Object.entries(answer!)]).toEqual([Object.entries(row()), [['n', 0]]])
  })

  it.each<(draft: Shop) => unknown>([
    ({ cart }) => void (cart.note = undefined),
    ({ cart }) => void (cart.n = -0),
    ({ rows }) => rows.set('a', row(-0)),
    () => answer({ note: undefined }),
  ])('are refused in a former format (%#)', (recipe) => expect(after(recipe, former).problem).toContain('only JSON values'))

  it('are so in a payload, but a list has no `undefined`', () => {
    const Payload = z.object({ n: z.number(), note: z.string().optional(), list: z.array(z.unknown()).optional() })
    const one = slice({ name: 'one', initial: 0, reducers: (reducer) => ({ taken: reducer(Payload, () => undefined) }) })
    const rootReducer = new RootReducer({ one })
    expect(Object.entries(validateAtPage(rootReducer, one.taken({ n: -0, note: undefined })).sent!.payload!)).toEqual([['n', 0]])
    expect(() => rootReducer.validate(one.taken({ n: 0, list: [undefined] }))).toThrow('payload.list[0] is undefined')
  })
})

describe('a table that is treated as a record', () => {
  it.each<[string, (rows: Record<string, unknown>) => unknown]>([
    ['`set(key, row)`', (rows) => (rows['a'] = row())],
    ['`delete(key)`', (rows) => delete rows['old']],
    ['`get(key)`', (rows) => rows['old']],
    ['`has(key)`', (rows) => 'old' in rows],
    ['`keys()`', (rows) => Object.keys(rows).length],
  ])('throws, and names %s', (advice, use) => {
    const recipe = ({ rows }: Shop): void => void use(rows as never)
    expect([after(recipe).problem, after(recipe, former).problem]).toEqual([expect.stringContaining(`not a record: use ${advice}`), null])
  })

  it('is refused as a spread in `tableFrom`', () =>
    expect(() => tableFrom({ ...(initial.rows as object), a: row() })).toThrow('copies no rows'))
})

describe('a command that is too large', () => {
  const longestText = () => {
    const { results } = jest.spyOn(JSON, 'stringify').mock
    return () => Math.max(0, ...results.map(({ value }) => String(value).length))
  }
  const huge = (): Row => ({ n: 0, tags: Array<string>(200).fill('x'.repeat(10_000)) })

  it.each<[string, (draft: Shop) => unknown, string]>([
    ['a row', ({ rows }) => rows.set('a', huge()), stateIsFull],
    ['a field of a row', ({ rows }) => void (rows.get('old')!.tags = huge().tags), stateIsFull],
    ['an answer', () => answer(huge()), 'A reply has at most'],
  ])('is refused before the JSON of %s is made', (_, recipe, problem) => {
    const longest = longestText()
    expect([after(recipe, { maxStateBytes: 100_000 }).problem, longest() < 1_000]).toEqual([expect.stringContaining(problem), true])
  })

  const tagging = ({ rows }: Shop): void => {
    for (let i = 0; i < 20; i++) rows.set(`r${i}`, { n: i, tags: Array.from({ length: 500 }, (_, tag) => `t${tag}`) })
  }

  it.each([
    ['the limit', { maxStateBytes: 100_000 }],
    ['the room that is left', { maxStateBytes: 1e9, stateBytes: 1e9 - 100_000 }],
  ])('makes no entry of an index if its rows exceed %s', (_, terms) => {
    const searching = (draft: Shop): void => {
      draft.rows.by('tags', 'x')
      tagging(draft)
    }
    const stopped = jest.spyOn(String.prototype, 'slice').mock.contexts
    const { problem } = after(searching, terms)
    const entries = stopped.filter((text) => /^tt\d+\tr\d+\t\n$/.test(text as string)).length
    expect([problem, entries]).toEqual([stateIsFull, 0])
  })

  it('is found by a search if it fits', () =>
    expect(after((draft) => (tagging(draft), answer(draft.rows.by('tags', 't7').size))).answer).toBe(20))
})

it('a part of the slice may be in several new objects', () => {
  const end = after((draft) => void (draft.recent = [1, 2, 3, 4].map(() => ({ cart: draft.cart }))))
  expect([end.problem, end.recent]).toEqual([null, Array(4).fill({ cart: initial.cart })])
})
