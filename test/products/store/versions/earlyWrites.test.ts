import { describe, expect, it } from '@jest/globals'
import { newestRules, RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { refuseEarlyWrites } from '../../../../src/products/store/versions/earlyWrites.js'
import { mapRows, type Migration, slice, table, tableFrom } from '../../../../streams/store.js'
import { record } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'

interface Item {
  name: string
  price: number
  fees: number[]
}
const item = (name: string, price = 1): Item => ({ name, price, fees: [1, 2] })
const inCents = (one: Item) => ({ ...one, price: 100 * one.price, fees: one.fees.map((fee) => 100 * fee), currency: 'EUR' })

const shopOf = (size: number) => {
  const items = Array.from({ length: size }, (_, i) => item(`k${i}`, i + 1))
  const byName = Object.fromEntries(items.map((one) => [one.name, one]))
  return { sum: 0, visits: 0, logo: Uint8Array.of(1), list: items, byName, rows: tableFrom(byName) }
}
type Shop = ReturnType<typeof shopOf>
type Draft = Omit<Shop, 'rows'> & { rows: Map<string, Item> }
type Recipe = (draft: Draft, context: { version: number }) => unknown

const toCents = (shop: Shop, convert: (one: Item) => object = inCents) => ({
  ...shop,
  sum: 100 * shop.sum,
  list: shop.list.map(convert),
  byName: Object.fromEntries(Object.entries(shop.byName).map(([name, one]) => [name, convert(one)])),
  rows: mapRows(shop.rows, convert),
})

const unjudged = 'unjudged'

/** Gives the problem of each recipe at one leader with the code of version 2, while version 1 is active. */
const leaderOf = (size: number, migrate: ((shop: Shop) => unknown) | null = toCents, logFormat = newestRules.logFormat) => {
  let next: Recipe
  const shop = slice({
    name: 'shop',
    initial: shopOf(size),
    reducers: (reducer) => ({ changed: reducer((draft, _, context) => void next(draft as never, context)) }),
  })
  const rootReducer = new RootReducer({ shop })
  const migrations: Record<number, Migration> = migrate === null ? {} : { 2: (state) => ({ shop: migrate(state['shop'] as Shop) }) }
  const reduce = refuseEarlyWrites({ rootReducer, version: 2, migrations })
  return (recipe: Recipe, version = 1) => {
    next = recipe
    const { state, problem } = reduce(rootReducer.initial, shop.changed(), version, { ...newestRules, logFormat })
    expect(state === rootReducer.initial).toBe(problem !== null)
    if (problem === null) return null
    return /fails or is missing.*Roll back.*read `version`/.test(problem)
      ? unjudged
      : (/writes a value into (\S+)/.exec(problem)?.[1] ?? problem)
  }
}

describe.each([5, 200])('before the activation, with collections of %i members,', (size) => {
  const problemOf = leaderOf(size)

  it.each<[string, Recipe, string]>([
    ['a migrated field', (draft) => (draft.sum += 500), 'shop.sum'],
    ['a new row', (draft) => draft.rows.set('new', item('new')), 'shop.rows'],
    ['a field of a row', (draft) => (draft.rows.get('k2')!.price = 500), 'shop.rows'],
    ['an item that the array of a row has already', (draft) => draft.rows.get('k2')!.fees.push(2), 'shop.rows'],
    ['a new member of a record', (draft) => (draft.byName['new'] = item('new')), 'shop.byName'],
    ['a new item', (draft) => draft.list.unshift(item('new')), 'shop.list'],
    ['a field of an item', (draft) => (draft.list[3]!.price = 500), 'shop.list'],
    ['an item beside a deletion', (draft) => (draft.list.shift(), (draft.list[1]!.price = 500)), 'shop.list'],
  ])('a command is refused that writes %s', (_, recipe, part) => expect(problemOf(recipe)).toBe(part))

  it.each<[string, Recipe]>([
    ['reads `version`', (draft, { version }) => (draft.sum += version < 2 ? 5 : 500)],
    ['writes another field', (draft) => draft.visits++],
    ['writes bytes that stay', (draft) => (draft.logo = Uint8Array.of(2))],
    ['writes another field of a row', (draft) => (draft.rows.get('k2')!.name = 'tea')],
    ['writes another field of a member', (draft) => (draft.byName['k2']!.name = 'tea')],
    ['writes another field of an item', (draft) => (draft.list[3]!.name = 'tea')],
    ['writes a row that only gains a field', (draft) => draft.rows.set('new', { name: 'new', price: 0, fees: [] })],
    ['deletes a row', (draft) => draft.rows.delete('k2')],
    ['deletes a member', (draft) => delete draft.byName['k2']],
    ['deletes an item', (draft) => draft.list.shift()],
    ['deletes an item in a row', (draft) => draft.rows.get('k2')!.fees.shift()],
    ['moves items', (draft) => draft.list.reverse()],
  ])('a command passes that %s', (_, recipe) => expect(problemOf(recipe)).toBeNull())

  it.each<[string, object, object]>([
    ['list', [], ['admin']],
    ['record', {}, { admin: true }],
    ['list that the migration turns into a record', [], {}],
  ])('a new empty %s is a write', (_, empty, migrated) => {
    const revoked: Recipe = (draft) => Object.assign(draft.rows.get('k2')!, { roles: empty })
    const giving = (roles: object) => leaderOf(size, (shop) => ({ ...shop, rows: mapRows(shop.rows, (row) => ({ ...row, roles })) }))
    expect([giving(migrated)(revoked), giving(empty)(revoked)]).toEqual(['shop.rows', null])
  })

  it('one row at which the migration fails neither switches the check off, nor stops other commands', () => {
    const failingAtOne = leaderOf(size, (shop) => {
      const convert = (one: Item) => {
        if (one.name === 'k1') throw new Error('a bad row')
        return inCents(one)
      }
      return { ...shop, sum: 100 * shop.sum, list: shop.list.map(convert), rows: mapRows(shop.rows, convert) }
    })
    const recipes: Recipe[] = [
      (draft) => (draft.sum += 500),
      (draft) => (draft.list[3]!.price = 500),
      (draft) => (draft.list[1]!.price = 500),
      (draft) => (draft.rows.get('k1')!.price = 500),
      (draft) => draft.visits++,
      (draft) => (draft.list[3]!.name = 'tea'),
      (draft) => (draft.list[1]!.name = 'mended'),
    ]
    expect(recipes.map((recipe) => failingAtOne(recipe))).toEqual(['shop.sum', 'shop.list', unjudged, unjudged, null, null, null])
  })

  it('each command is judged by itself', () => {
    const onlyDear = leaderOf(size, (shop) => ({ ...shop, sum: Math.min(shop.sum, 10) }))
    expect([1, 50, 2].map((sum) => onlyDear((draft) => (draft.sum = sum)))).toEqual([null, 'shop.sum', null])
  })

  it('an item passes although the migration drops another one', () => {
    const withoutFirst = leaderOf(size, (shop) => ({ ...shop, list: shop.list.filter(({ name }) => name !== 'k0') }))
    expect([3, 0].map((at) => withoutFirst((draft) => (draft.list[at]!.price = 500)))).toEqual([null, 'shop.list'])
  })

  it.each<[string, (shop: Shop) => number | undefined]>([
    ['a table', (shop) => shop.rows.get('k2')?.price],
    ['a record', (shop) => shop.byName['k2']?.price],
    ['an array', (shop) => shop.list.find(({ name }) => name === 'k2')?.price],
    ['an array, by position', (shop) => shop.list[2]?.price],
    ['the size of a table', (shop) => shop.rows.size || 1],
    ['a map of all rows', (shop) => new Map(shop.rows).get('k2')!.price],
  ])('the migration finds what it looks up in %s', (_, rateOf) => {
    const joining = leaderOf(size, (shop) => ({ ...shop, sum: shop.sum * (rateOf(shop) ?? 1) }))
    expect([joining((draft) => (draft.sum = 5)), joining((draft) => draft.visits++)]).toEqual(['shop.sum', null])
  })

  it('a migration may clone what it changes', () => {
    const cloning = leaderOf(size, (shop) => ({ ...shop, list: structuredClone(shop.list).map(inCents) }))
    expect([cloning((draft) => (draft.list[3]!.price = 500)), cloning((draft) => (draft.list[3]!.name = 'tea'))]).toEqual([
      'shop.list',
      null,
    ])
  })
})

it('a write to the one row of a table at which the migration fails is told to roll back', () => {
  const failing = leaderOf(5, (shop) => ({
    ...shop,
    rows: mapRows(shop.rows, (row) => (row.name === 'k1' ? row.fees[9]!.toFixed() : row)),
  }))
  expect(['k1', 'k2'].map((key) => failing((draft) => (draft.rows.get(key)!.price = 500)))).toEqual([unjudged, null])
})

it('the migration finds all rows of a short table', () => {
  const joining = leaderOf(5, (shop) => ({ ...shop, sum: new Set(shop.rows.keys()).has('k2') ? 100 * shop.sum : shop.sum }))
  expect(joining((draft) => (draft.sum = 5))).toBe('shop.sum')
})

it.each([false, true])('a migration that writes into bytes changes no state (it throws: %s)', (isThrowing) => {
  const wiping = leaderOf(5, (shop) => {
    shop.logo.fill(0)
    if (isThrowing) throw new Error('wiped')
    return shop
  })
  let logo
  wiping((draft) => draft.visits++)
  wiping((draft) => (draft.visits = logo = draft.logo[0]! + 1))
  expect([logo, wiping((draft) => (draft.logo = Uint8Array.of(2)))]).toEqual([2, isThrowing ? unjudged : 'shop.logo'])
})

it('the cost follows the change, and not the state', () => {
  let converted = 0
  const problemOf = leaderOf(2_000, (shop) => toCents(shop, (one) => (converted++, inCents(one))))
  problemOf((draft) => draft.visits++)
  problemOf((draft) => [draft.list[7], draft.byName['k7'], draft.rows.get('k7')].forEach((one) => (one!.name = 'tea')))
  expect(converted).toBe(3)
})

it('a write that makes the migration throw is refused, and so is each write under a migration that always throws', () => {
  const throwingAbove = (limit: number) => (shop: Shop) => {
    if (shop.sum > limit) throw new Error('too much')
    return shop
  }
  expect([0, -1].map((limit) => leaderOf(5, throwingAbove(limit))((draft) => draft.sum++))).toEqual(['shop.sum', unjudged])
})

it.each([
  ['forgets a field', ({ sum: _, ...others }: Shop) => others],
  ['is missing', null],
])('under a migration that %s, only a deletion or a reducer that reads `version` passes', (_, migrate) => {
  const recipes: Recipe[] = [(draft) => draft.visits++, (draft) => draft.rows.delete('k2'), (draft, { version }) => (draft.sum += version)]
  expect(recipes.map((recipe) => leaderOf(5, migrate)(recipe))).toEqual([unjudged, null, null])
})

it('nothing is refused after the activation, or in the log of a former format', () => {
  const paid: Recipe = (draft) => (draft.sum += 500)
  expect([leaderOf(5)(paid, 2), leaderOf(5, toCents, 3)(paid)]).toEqual([null, null])
})

describe('under a manual activation', () => {
  const till = slice({
    name: 'till',
    initial: { sum: 0, bills: table<{ at: number | null }>().index('at') },
    reducers: (reducer) => ({
      billed: reducer((draft) => draft.bills.set('a', { at: 0 })),
      paid: reducer((draft) => {
        draft.sum += 500
        draft.bills.delete('a')
      }),
      dropped: reducer((draft) => void draft.bills.delete('a')),
    }),
  })
  const timesHundred: Migration = (state) => ({ till: { ...(state['till'] as object), sum: 100 * (state['till'] as Shop).sum } })
  const deployed = () => {
    const cluster = storeCluster({ till }, { onTrouble: () => undefined, activation: 'manual' })
    cluster.startAll()
    cluster.run(2_000)
    ids.forEach(cluster.crash)
    for (const id of ids) cluster.start(id, { version: 2, migrations: { 2: timesHundred } })
    cluster.run(3_000)
    return cluster
  }

  it('a command ends as `NotInForce` with advice, and passes afterwards', () => {
    const { followers, run } = deployed()
    const store = followers()[0]!
    const early = record(store.dispatch(till.paid()))
    run(1_000)
    void store.activate()
    run(5_000)
    store.dispatch(till.paid())
    run(1_000)
    expect(early.values).toMatchObject([{ _tag: 'NotInForce', message: expect.stringContaining('read `version` in the reducer') }])
    expect(store.getState().till.sum).toBe(500)
  })

  it.each([
    [till.paid, 1, 500],
    [till.dropped, 0, 0],
  ])('`due` keeps the row of a refused command, pauses, and applies it once afterwards', (command, kept, sum) => {
    const { leader, run } = deployed()
    const { values } = record(leader().due('bills', { rows: (state) => state.till.bills, at: 'at', work: () => command() }))
    leader().dispatch(till.billed())
    run(30_000)
    const failures = values.filter(({ _tag }) => _tag === 'Failed').length
    expect([leader().getState().till.bills.size, Math.sign(failures), failures < 10]).toEqual([kept, kept, true])
    void leader().activate()
    run(120_000)
    expect([leader().getState().till.bills.size, leader().getState().till.sum]).toEqual([0, sum])
  })
})
