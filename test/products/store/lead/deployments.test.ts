import { describe, expect, it, jest } from '@jest/globals'
import * as t from 'io-ts'
import { decline, slice, type Table, table } from '../../../../streams/store.js'
import type { StoreOptions } from '../../../../streams/products/store/options.js'
import { last, record } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'
import { current, original } from 'immer'
import { commandsFromNow } from '../../../given.js'

type Code = Partial<StoreOptions<never>>
type Fields = Record<string, unknown>

/** A slice `shop` with these reducers, which take any payload. */
const shopOf = (initial: Fields, reducers: Record<string, (draft: never, payload: never) => unknown> = {}) =>
  slice({
    name: 'shop',
    initial,
    reducers: (reducer) =>
      Object.fromEntries(Object.entries(reducers).map(([name, recipe]) => [name, reducer(t.unknown, recipe as never)])),
  })

/** n1 leads. */
const running = (slices: object, options: Code = {}) => {
  const said: string[] = []
  const cluster = storeCluster(slices as never, { onTrouble: (text) => said.push(text), ...options })
  const start = (id: string, own: object) => cluster.start(id, { slices: own as never, electionPriority: id === 'n1' ? 100 : 0 })
  const deploy = (own: object, to = ids): void => {
    for (const id of to) cluster.crash(id)
    for (const id of to) start(id, own)
    cluster.run(3_000)
  }
  const endOf = (name: string, payload: unknown = null, id = 'n2') => {
    const { values } = record(cluster.store(id).dispatch({ type: name.includes('/') ? name : `shop/${name}`, payload }))
    cluster.run(3_000)
    return values[0]
  }
  for (const id of ids) start(id, slices)
  cluster.run(2_000)
  const states = () => ids.map((id) => JSON.parse(JSON.stringify(cluster.store(id).getState())) as unknown)
  return { ...cluster, said, deploy, endOf, states }
}

const thrice = (state: object): ReadonlyArray<object> => [state, state, state]
const paying = (fee: () => number) => ({ shop: shopOf({ sum: 0 }, { paid: (draft: { sum: number }) => void (draft.sum += fee()) }) })

describe('what was acknowledged stays', () => {
  it.each([
    ['another rule', paying(() => 5)],
    ['no reducer at all', { shop: shopOf({ sum: 0 }) }],
  ])('under code with %s, also for a reader of `changes`', (_, code) => {
    const { endOf, deploy, states, store, run } = running(paying(() => 1))
    for (let i = 0; i < 3; i++) endOf('paid')
    deploy(code)
    const { values } = record(store('n3').changes())
    run(100)
    expect(states()).toEqual(thrice({ shop: { sum: 3 } }))
    expect(values.map(({ state }) => state)).toEqual([0, 1, 2, 3].map((sum) => ({ shop: { sum } })))
  })

  it('if a reducer uses random numbers', () => {
    let dice = 0
    const { endOf, deploy, states } = running(paying(() => ++dice * 10))
    endOf('paid')
    deploy(paying(() => ++dice * 10))
    expect(states()).toEqual(thrice({ shop: { sum: 10 } }))
  })
})

describe('the code of the leader counts', () => {
  it('a command that it lacks ends as `NotInForce`, names it, and stops no server', () => {
    const { endOf, deploy, store } = running({ shop: shopOf({ sum: 0 }) })
    deploy(
      paying(() => 1),
      ['n2'],
    )
    expect(endOf('paid')).toEqual({ _tag: 'NotInForce', since: 1, message: expect.stringContaining('n1 does not know shop/paid') })
    expect(ids.map((id) => last(store(id).raft.leader$))).toEqual(['n1', 'n1', 'n1'])
  })

  it.each<[string, (draft: Fields & { list: unknown[] }) => unknown]>([
    ['throws a part of its draft', (draft) => raise(draft.list)],
    ['throws an error whose message is no text', () => raise(Object.assign(new Error(), { message: { en: 'taken' } }))],
    ['throws what cannot be shown', () => raise(Object.create(null))],
    ['writes far behind the end of a list', (draft) => void (draft.list[1e9] = 1)],
    ['makes a list very long', (draft) => void (draft.list.length = 1e9)],
  ])('a reducer that %s ends as `Threw`', (_, bad) => {
    const { endOf, states } = running({ shop: shopOf({ list: [1] }, { bad }) })
    expect(endOf('bad')).toMatchObject({ _tag: 'Threw', message: expect.any(String) })
    expect(states()).toEqual(thrice({ shop: { list: [1] } }))
  })

  it('a reducer that changes its payload changes no command of `changes`', () => {
    const { endOf, store } = running({ shop: shopOf({ sum: 0 }, { used: (_, payload: { n: number }) => void payload.n++ }) })
    const seen = ids.map((id) => record(store(id).patches$).values)
    endOf('used', { n: 1 })
    expect(seen.map((values) => values[0]!.command!.payload)).toEqual(thrice({ n: 1 }))
  })

  it.each([current, original])('a reducer that writes into bytes behind its draft ends as `Threw`, and they stay: %p', (behind) => {
    const bad = (draft: { hall: { taken: Uint8Array } }) => void (behind(draft.hall)!.taken[0] = 1)
    const { endOf, store } = running({ shop: shopOf({ hall: { taken: new Uint8Array(1) } }, { bad }) })
    expect(endOf('bad')).toMatchObject({ _tag: 'Threw', message: expect.stringContaining('write into those of the draft') })
    expect(store('n1').getState()).toEqual({ shop: { hall: { taken: Uint8Array.of(0) } } })
  })

  it('bytes that a reducer writes count only with its command', () => {
    const held = (draft: { hall: { taken: Uint8Array } }, seat: number) => {
      draft.hall.taken[seat] = 1
      return seat === 0 ? decline('not that one') : undefined
    }
    const { endOf, store } = running({ shop: shopOf({ hall: { taken: new Uint8Array(2) } }, { held }) })
    const before = store('n1').getState()
    for (const seat of [0, 1]) endOf('held', seat)
    expect(ids.map((id) => store(id).getState())).toEqual(thrice({ shop: { hall: { taken: Uint8Array.of(0, 1) } } }))
    expect(before).toEqual({ shop: { hall: { taken: Uint8Array.of(0, 0) } } })
  })
})

const raise = (thrown: unknown): never => {
  throw thrown
}

describe('what is new in `initial`', () => {
  const reducers = { dropped: (draft: Fields, field: string) => void Reflect.deleteProperty(draft, field), reset: () => ({ sum: 0 }) }
  const first = { shop: shopOf({ sum: 1, seed: 1 }, reducers) }
  const put = (draft: { rows: Map<string, object> }, id: string) => void draft.rows.set(id, { by: 'ann' })
  const likes = slice({ name: 'likes', initial: 7, reducers: (reducer) => ({ added: reducer(t.null, (sum) => sum + 1) }) })
  const second = { shop: shopOf({ sum: 1, seed: 1, tax: 19, rows: table().index('by') }, { ...reducers, put }), likes }

  it('is added without a version, and what a command has deleted does not come back', () => {
    const { endOf, deploy, states, store } = running(first)
    endOf('dropped', 'seed')
    deploy(second)
    expect([endOf('put', 'a'), endOf('likes/added')]).toMatchObject([{ _tag: 'Reduced' }, { _tag: 'Reduced' }])
    endOf('dropped', 'tax')
    deploy(second)
    expect(states()).toEqual(thrice({ shop: { sum: 1, rows: { a: { by: 'ann' } } }, likes: 8 }))
    const { shop } = store('n3').getState() as { shop: { rows: Table<object, { by: string }> } }
    expect(shop.rows.by('by', 'ann').size).toBe(1)
  })

  it('reads as its initial value at a replica with the new code, until a leader has that code', () => {
    const { endOf, deploy, states } = running(first)
    endOf('dropped', 'seed')
    deploy(second, ['n2'])
    expect(states().slice(0, 2)).toEqual([{ shop: { sum: 1 } }, { shop: { sum: 1, tax: 19, rows: {} }, likes: 7 }])
  })

  it('survives the former code, also if that returns another slice', () => {
    const { endOf, deploy, states } = running(second)
    endOf('put', 'a')
    deploy(first)
    expect(endOf('reset')).toMatchObject({ _tag: 'Reduced' })
    expect(states()).toEqual(thrice({ shop: { sum: 0, tax: 19, rows: { a: { by: 'ann' } } }, likes: 7 }))
  })

  it('is also added after a migration that lacks it, and the replicas say so', () => {
    const { crash, start, run, said, endOf, states } = running(first)
    endOf('dropped', 'seed')
    ids.forEach(crash)
    for (const id of ids) start(id, { slices: second as never, version: 2, migrations: { 2: (state) => state } })
    run(5_000)
    endOf('put', 'a')
    expect(states()).toEqual(thrice({ shop: { sum: 1, tax: 19, rows: { a: { by: 'ann' } } }, likes: 7 }))
    expect(said.filter((text) => /The migration gave no shop.tax.* gets its initial value/.test(text))).toHaveLength(3)
  })

  it('causes a warning if it replaces another key, as a computed one does at each start', () => {
    const { deploy, said } = running({ shop: shopOf({ a1: 'Welcome' }) })
    deploy({ shop: shopOf({ a1: 'Welcome', sum: 0 }) })
    deploy({ shop: shopOf({ b2: 'Welcome', sum: 0 }) })
    expect(said).toEqual([expect.stringMatching(/adds shop.b2.* shop.a1 .* computed/)])
  })

  it('needs a migration if it is a table in the place of another value, and the leader says so', () => {
    const { deploy, said } = running(first)
    deploy({ shop: shopOf({ sum: table() }) })
    expect(said).toEqual([expect.stringContaining('a table at shop.sum')])
  })
})

describe('a field that came from the `initial` of another release', () => {
  const without = (all: Fields, key: string) => Object.fromEntries(Object.entries(all).filter(([other]) => other !== key))
  const both = { root: 1, demo: 2 }

  it.each<[string, (draft: Fields, key: string) => unknown, string, string, Fields]>([
    ['is deleted from the draft', (draft) => void delete draft['demo'], '', 'Reduced', { root: 1 }],
    ['is deleted by its name', without, 'demo', 'Reduced', { root: 1 }],
    ['is deleted with all others', () => ({}), '', 'Reduced', {}],
    ['stays if another is deleted', without, 'root', 'Reduced', { demo: 2 }],
    ['stays if the reducer knows nothing of it', ({ root }) => ({ root: Number(root) + 4 }), '', 'Reduced', { root: 5, demo: 2 }],
    ['stays in a draft that is returned', (draft) => Object.assign(draft, { root: 5 }), '', 'Reduced', { root: 5, demo: 2 }],
    ['fails a reducer that has only read it', (draft) => without(draft, 'demo'), '', 'Threw', both],
    ['fails a command that only names it', () => ({ root: 5 }), 'demo', 'Threw', both],
    ['is deleted by its name from the current value', (draft, key) => without(current(draft), key), 'demo', 'Reduced', { root: 1 }],
    ['fails a reducer that filters the current value', (draft) => without(current(draft), 'demo'), '', 'Threw', both],
  ])('%s', (_, ran, payload, _tag, shop) => {
    const { endOf, deploy, states } = running({ shop: shopOf(both) })
    deploy({ shop: shopOf({ root: 1 }, { ran }) })
    const message = expect.stringContaining('lacks shop.demo')
    expect(endOf('ran', payload)).toMatchObject({ _tag, ...(_tag === 'Threw' && { message }) })
    expect(states()).toEqual(thrice({ shop }))
  })

  it.each<[string, Fields, (draft: Fields) => unknown, string, string, Fields]>([
    ['empties', { root: 1 }, () => ({}), '', 'Reduced', {}],
    ['replaces', {}, () => ({ root: 5 }), '', 'Reduced', { root: 5 }],
    ['strips', { root: 1 }, (draft) => without({ ...draft, root: 5 }, 'tax'), '', 'Reduced', { root: 5 }],
    ['names', { root: 1 }, () => ({ root: 5 }), 'tax', 'Reduced', { root: 5 }],
    ['stripsAndNames', { root: 1 }, (draft) => without(draft, 'tax'), 'tax', 'Threw', { root: 1 }],
  ])('survives a snapshot, a rollback and the reducer `%s` if it was added', (name, initial, recipe, payload, _tag, shop) => {
    const warn = jest.spyOn(console, 'warn').mockReturnValue()
    const former = { shop: shopOf(initial, { [name]: recipe }) }
    const { endOf, deploy, states } = running(former, { snapshots: { everyEntries: 1 } })
    deploy({ shop: shopOf({ ...initial, tax: 19 }) })
    deploy(former)
    expect(endOf(name, payload)).toMatchObject({ _tag })
    expect(states()).toEqual(thrice({ shop: { ...shop, tax: 19 } }))
    const warning = expect.stringContaining('without shop.tax')
    expect(warn.mock.calls).toEqual(_tag === 'Threw' ? [] : [[warning]])
    warn.mockRestore()
  })

  it('is a key like any other in a slice that begins empty', () => {
    const { endOf, deploy, states } = running({ shop: shopOf(both) })
    deploy({ shop: shopOf({}, { replaced: (_, next) => next }) })
    endOf('replaced', { ann: 3 })
    expect(states()).toEqual(thrice({ shop: { ann: 3 } }))
  })
})

describe('an entry grows with the change', () => {
  const list = Array.from({ length: 2_000 }, (_, i) => ({ i }))
  const text = 'x'.repeat(20_000)
  type Shop = { list: object[]; text: string; rows: Map<string, { list: object[]; text: string }> }
  const filled = (draft: Shop) => list.forEach(({ i }) => draft.rows.set(`${i}`, { list: i === 0 ? list : [], text: i === 0 ? text : '' }))

  it.each<[string, (draft: Shop) => unknown]>([
    ['an insert at the front of a long list', (draft) => void draft.list.unshift({})],
    ['a letter in a long text', (draft) => void (draft.text += '!')],
    ['both ends of a long text', (draft) => void (draft.text = `<${draft.text}>`)],
    ['both ends of a text in a row', (draft) => void (draft.rows.get('0')!.text = `<${text}>`)],
    ['both in a large row', (draft) => void (draft.rows.get('0')!.list.unshift({}), (draft.rows.get('0')!.text += '!'))],
    ['clear()', (draft) => draft.rows.clear()],
  ])('and not with the collection: %s', (_, edited) => {
    const { endOf, store, states } = running({ shop: shopOf({ list, text, rows: table() }, { filled, edited }) })
    endOf('filled')
    const [before] = states()
    const { values } = record(commandsFromNow(store('n3').raft))
    endOf('edited')
    expect(values.map(({ command }) => command.length < 500)).toEqual([true])
    expect(states()).toEqual(thrice(states()[0]!))
    expect(states()[0]).not.toEqual(before)
  })
})

describe('a change that is larger than maxCommandBytes', () => {
  const filled = (draft: { rows: Map<string, string> }) => {
    for (let i = 0; i < 300; i++) draft.rows.set(`${i}`, 'ü'.repeat(50))
  }
  const slices = { shop: shopOf({ rows: table() }, { filled }) }
  const limits = { maxCommandBytes: 1_000, maxUncommittedBytes: 1_000 }
  const sizeAt = (store: { getState: () => unknown }) => (store.getState() as { shop: { rows: { size: number } } }).shop.rows.size

  it.each([
    ['nothing happens', () => undefined],
    ['its leader dies', (cluster: ReturnType<typeof running>) => cluster.crash('n1')],
    ['a follower restarts from a snapshot', (cluster: ReturnType<typeof running>) => (cluster.crash('n3'), void cluster.start('n3'))],
  ])('counts once and as a whole, if %s between its parts', (_, fault) => {
    const cluster = running(slices, { ...limits, snapshots: { everyEntries: 3 } })
    const sizes = record(cluster.store('n2').select(() => sizeAt(cluster.store('n2')))).values
    const applied = record(commandsFromNow(cluster.store('n3').raft)).values
    const { values } = record(cluster.store('n2').dispatch({ type: 'shop/filled', payload: null }))
    while (applied.length < 12) cluster.run(1)
    fault(cluster)
    cluster.run(10_000)
    expect([values, sizes, sizeAt(cluster.store('n3'))]).toMatchObject([[{ _tag: 'Reduced' }], [0, 300], 300])
  })
})
