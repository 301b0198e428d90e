import { describe, expect, it } from '@jest/globals'
import { type } from 'arktype'
import * as t from 'io-ts'
import * as v from 'valibot'
import { z } from 'zod'
import { memoryNetwork, memoryStorage } from '../../../../streams/index.js'
import { answer, createStore, decline, reducer, slice, type Store } from '../../../../streams/store.js'
import { RootReducer, validatePageCommand, validateAtPage } from '../../../../src/products/store/reduce/rootReducer.js'
import { record } from '../../kv/server/cluster.js'
import { counter, storeCluster } from '../cluster.js'

const names = slice({
  name: 'names',
  initial: [] as string[],
  reducers: (reducer) => ({
    zod: reducer(z.object({ name: z.string().trim() }), (draft, { name }) => void draft.push(name)),
    valibot: reducer(v.object({ name: v.pipe(v.string(), v.trim()) }), (draft, { name }) => void draft.push(name)),
    arktype: reducer(type({ name: 'string.trim' }), (draft, { name }) => void draft.push(name)),
    dated: reducer(
      z.date().transform((date) => date.toISOString()),
      (draft, day) => void draft.push(day),
    ),
    keepsDate: reducer(z.date(), () => undefined),
    waits: reducer(
      z.string().refine(() => Promise.resolve(true)),
      () => undefined,
    ),
    cleared: reducer(() => []),
  }),
})

describe('a payload with a Standard Schema', () => {
  const rootReducer = new RootReducer({ names })

  it.each(['zod', 'valibot', 'arktype'] as const)('%s: its output enters the log, and a fault is named with its path', (library) => {
    expect(rootReducer.validate(names[library]({ name: ' Zoë ' })).command.payload).toEqual({ name: 'Zoë' })
    expect(() => rootReducer.validate(names[library]({ name: 7 as never }))).toThrow(`names/${library}: payload.name: `)
  })

  it('may take any value, but must give a plain one', () => {
    expect(rootReducer.validate(names.dated(new Date(0))).command.payload).toBe('1970-01-01T00:00:00.000Z')
    expect(() => rootReducer.validate(names.keepsDate(new Date(0)))).toThrow('payload is an object of the class Date')
    expect(() => rootReducer.validate(names.waits('a'))).toThrow('its schema is asynchronous')
  })

  it('runs once, at the server that takes the command', () => {
    let runs = 0
    const numbered = z.string().transform((text) => `${text} ${++runs}`)
    const list = slice({ name: 'list', initial: '', reducers: (reducer) => ({ set: reducer(numbered, (_, text) => text) }) })
    const cluster = storeCluster({ list })
    const stores = cluster.startAll()
    stores[0]!.dispatch(list.set('run'))
    cluster.run(2_000)
    expect(stores.map((store) => store.getState().list)).toEqual(['run 1', 'run 1', 'run 1'])
    expect(runs).toBe(1)
  })

  it('is sent by a page as it was given, and its server runs the schema', () => {
    const { sent, command } = validateAtPage(rootReducer, names.zod({ name: ' a ' }))
    expect([sent, command.payload]).toEqual([{ type: 'names/zod', payload: { name: ' a ' } }, { name: 'a' }])
    expect(validatePageCommand(rootReducer, { type: 'names/zod', payload: { name: ' a ', more: 1 } }, 1)).toMatchObject({ right: command })
    expect(validatePageCommand(rootReducer, { type: 'names/zod', payload: 7 }, 1)).toMatchObject({
      left: expect.stringMatching(/^names\/zod: payload: /),
    })
  })
})

describe('a wrong argument is refused where it is given', () => {
  const parts = { id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices: { counter } }
  const store = createStore(parts)
  it.each([
    [() => reducer({} as never, () => undefined), 'must be a Standard Schema'],
    [() => reducer(t.number, () => undefined, { sinse: 2 } as never), 'did you mean since?'],
    [() => slice({ name: 'a', initial: 0, reducers: () => ({ added: () => 1 }) }), 'reducers.added.codec'],
    [() => slice({ name: 'a', initial: 0, reducers: (() => undefined) as never }), 'reducers'],
    [() => createStore({ ...parts, maxPendng: 1 } as never), 'did you mean maxPending?'],
    [() => store.dispatch(counter.added(1), { singal: 1, signall: 1 } as never), 'did you mean signal?'],
    [() => store.dispatch(counter.added(1), AbortSignal.abort() as never), 'write { signal }'],
    [() => store.dispatch(counter.added(1), { signal: new AbortController() as never }), 'signal'],
    [() => store.dispatch(counter.added(1), { user: { id: 'ann' } as never }), 'must be the id of a user'],
    [() => store.read$('counter' as never), 'select'],
    [() => store.select('counter' as never), 'select: must be a function'],
  ])('%# %s', (call, sentence) => {
    expect(call).toThrow(sentence)
  })
})

it('`match` recognizes the commands of a reducer, and the compiler knows the output of its schema', () => {
  const logged = [names.dated(new Date(0)), names.cleared()].map((command) => new RootReducer({ names }).validate(command).command)
  expect(logged.map((command) => (names.dated.match(command) ? command.payload.slice(0, 4) : null))).toEqual(['1970', null])
  const [command] = logged
  // @ts-expect-error the log has the encoded form of a codec's payload, whose type is unknown
  expect(counter.added.match(command!) && command.payload > 0).toBe(false)
})

it('the compiler knows drafts, commands, answers and reasons', async () => {
  const slots = slice({
    name: 'slots',
    initial: { booked: 0 },
    reducers: (reducer) => ({
      // @ts-expect-error the draft has no such field
      misspelt: reducer(t.number, (draft, n) => void (draft.boked = n)),
      // @ts-expect-error a text is no state of this slice
      mistyped: reducer(t.number, (_, n) => String(n)),
      prepared: reducer(z.number(), (draft, n) => void (draft.booked = n), { prepare: (text: string) => text.length }),
      booked: reducer(z.number().default(1), (draft, n) => {
        if (n > 9) return decline({ why: 'many', most: 9 })
        if (draft.booked > 0) return decline({ why: 'taken' })
        return answer({ slot: (draft.booked = n) })
      }),
    }),
  })
  await using store = createStore({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices: { slots } })
  store.start()
  const outcome = await store.dispatch(slots.booked()).outcome()
  const shown: number | 'many' | 'taken' = outcome._tag === 'Reduced' ? outcome.answer.slot : outcome.reason.why
  expect(shown).toBe(1)
  // @ts-expect-error a command of another slice
  expect(() => store.dispatch(names.cleared())).toThrow('no slice of this store')
  // @ts-expect-error a misspelt type
  expect(() => store.dispatch({ type: 'slots/boked' })).toThrow('no slice of this store')
  // @ts-expect-error the argument is that of `prepare`
  expect(slots.prepared([1, 2]).payload).toBe(2)
  // @ts-expect-error the argument is the input of the schema
  expect(() => store.dispatch(slots.booked('1'))).toThrow('payload: ')
  const untyped: Store<{ readonly slots: { booked: number } }> = store
  expect(record(untyped.state$).values).toEqual([{ slots: { booked: 1 } }])
})
