import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { fromSlice } from '../../../../streams/products/store/define/fromSlice.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'

interface Action<P> {
  readonly type: string
  readonly payload: P
}

/** What Redux Toolkit's `createSlice` returns, as far as it is used. */
const toolkit = {
  name: 'basket',
  reducerPath: 'basket',
  getInitialState: () => ({ items: [] as string[] }),
  caseReducers: {
    added: (draft: { items: string[] }, { payload }: Action<string>) => void draft.items.push(payload),
    emptied: () => ({ items: [] }),
    named: (draft: { items: string[] }, { payload, type }: Action<{ name: string }>) => void draft.items.push(`${type} ${payload.name}`),
  },
  actions: {
    added: (payload: string) => ({ type: 'basket/added', payload }),
    emptied: () => ({ type: 'basket/emptied', payload: undefined }),
    named: (first: string, last: string) => ({ type: 'basket/named', payload: { name: `${first} ${last}` } }),
  },
}

describe('a slice of Redux Toolkit', () => {
  it('reduces as it did, with its own `prepare`', () => {
    const basket = fromSlice(toolkit)
    const rootReducer = new RootReducer({ basket })
    const commands = [basket.emptied(), basket.added('a'), basket.named('Ada', 'Lovelace')]
    expect(commands[2]).toEqual({ type: 'basket/named', payload: { name: 'Ada Lovelace' } })
    const end = commands.reduce(
      (state, command) => rootReducer.reduce(state, rootReducer.validate(command).command, 1).state,
      rootReducer.initial,
    )
    expect(end).toEqual({ basket: { items: ['a', 'basket/named Ada Lovelace'] } })
  })

  it('has its payloads checked: as JSON, or with codecs', () => {
    const plain = new RootReducer({ basket: fromSlice(toolkit) })
    expect(() => plain.validate({ type: 'basket/added', payload: new Date(0) })).toThrow('payload is an object of the class Date')
    const typed = new RootReducer({ basket: fromSlice(toolkit, { codecs: { added: t.string } }) })
    expect(() => typed.validate({ type: 'basket/added', payload: 7 })).toThrow('string is 7, not string')
    expect(() => fromSlice(toolkit, { codecs: { gone: t.string } })).toThrow('codecs.gone: the slice basket has no such reducer')
  })

  it('is refused with thunks and with `meta`, in a sentence', () => {
    const thunk = { ...toolkit, caseReducers: { ...toolkit.caseReducers, fetched: { pending: () => undefined } } }
    expect(() => fromSlice(thunk)).toThrow('basket/fetched: is a thunk, and a reducer cannot wait')
    const basket = fromSlice({ ...toolkit, actions: { ...toolkit.actions, added: (payload: string) => ({ payload, meta: 1 }) } })
    expect(() => basket.added('a')).toThrow('basket/added: has `meta` or `error`, and only the payload is replicated')
    expect(() => new RootReducer({ basket }).validate((() => undefined) as never)).toThrow('thunks cannot be replicated')
  })
})

describe('a store with `extraReducers`', () => {
  type Matcher = (action: Action<{ isReset?: boolean }>) => boolean
  const user = slice({ name: 'user', initial: 0, reducers: (reducer) => ({ deleted: reducer(() => 0) }) })

  /** This reducer chooses its cases as that of Redux Toolkit does. */
  const basketWith = (cases: Record<string, unknown>, ...matchers: Matcher[]) => {
    const all: Record<string, unknown> = { ...cases, 'basket/added': true, 'basket/emptied': true, 'basket/named': true }
    const reducer = (state: object, action: Action<object>) =>
      all[action.type] !== undefined || matchers.some((matches) => matches(action)) ? { ...state } : state
    return fromSlice({ ...toolkit, reducer })
  }

  it.each<[string, string, Record<string, unknown>, ...Matcher[]]>([
    ['a case for another slice', 'user/deleted', { 'user/deleted': true }],
    ['a matcher for another slice', 'user/deleted', {}, ({ type }) => type.endsWith('/deleted')],
    ['a matcher for its own slice', 'basket/named', {}, ({ type }) => type === 'basket/named'],
    ['a matcher that looks at the payload', 'user/deleted', {}, ({ payload }) => payload.isReset === true],
  ])('refuses %s', (_, type, cases, ...matchers) => {
    expect(() => new RootReducer({ user, basket: basketWith(cases, ...matchers) })).toThrow(
      `slices.basket: has \`extraReducers\` that react to ${type}, but`,
    )
  })

  it('accepts those that react to none of its commands', () => {
    const basket = basketWith({ 'cart/fetched/fulfilled': true }, ({ type }) => type.endsWith('/rejected'))
    expect(new RootReducer({ user, basket }).initial).toEqual({ user: 0, basket: { items: [] } })
  })
})
