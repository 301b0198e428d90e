import { describe, expect, it } from '@jest/globals'
import { z as z3 } from 'zod/v3'
import { RootReducer } from '../../src/products/store/reduce/rootReducer.js'
import { json, scanMachine } from '../../streams/index.js'
import type { ScanInternals } from '../../streams/scan/internals.js'
import { answer, decline, slice } from '../../streams/store.js'
import { scanCluster } from '../scan/cluster.js'
import { ids } from '../products/store/cluster.js'
import { nested, raise } from './hostile.js'

describe("the error of a scan's reducer", () => {
  const errorOf = (reducer: (draft: { order: { code: string } }) => unknown): unknown => {
    const { deploy, send } = scanCluster()
    deploy({ stateMachine: scanMachine(reducer as () => void, { order: { code: 'wrong' } }) })
    const errors = [0, 1].map((i) => (send(i, [1])[0] as { error: unknown }).error)
    expect(errors[1]).toEqual(errors[0])
    return errors[1]
  }
  class Lazy extends Error {
    constructor(readonly read: () => string) {
      super()
    }

    override get message() {
      return this.read()
    }
  }

  it('keeps its class and a message that reads the draft', () => {
    const error = errorOf(({ order }) => raise(Object.defineProperty(new Lazy(() => order.code), 'read', { enumerable: false })))
    expect([error instanceof Lazy, (error as Error).message]).toEqual([true, 'wrong'])
  })

  it('keeps its message if it is frozen', () => {
    expect(errorOf(({ order }) => raise(Object.freeze(new Lazy(() => order.code))))).toMatchObject({ message: 'wrong' })
  })

  it('keeps the parts of the draft in its fields', () => {
    expect(errorOf(({ order }) => raise({ orders: [order] }))).toEqual({ orders: [{ code: 'wrong' }] })
    expect(errorOf(({ order }) => raise(order))).toEqual({ code: 'wrong' })
    expect(errorOf(({ order }) => raise(z3.literal('x').safeParse(order).error?.issues))).toMatchObject([{ received: { code: 'wrong' } }])
  })

  it('names the limit of a reply', () => {
    expect(errorOf(() => decline(nested(257)))).toMatchObject({ message: expect.stringContaining('more than 256 levels') })
  })
})

it('an entry without an outcome may have a deep reply, as in former releases', () => {
  const replying = (reply: unknown) => () =>
    (scanMachine((): never => reply as never, {}) as unknown as ScanInternals<null, object, unknown>).reduce({}, null, { isUnlogged: true })
  expect(replying(answer(nested(257)))()).toMatchObject({ isAnswer: true })
  expect(replying(decline(nested(257)))).toThrow(/^The reducer declined/)
})

describe('a reducer may freeze its result', () => {
  const seed = { count: 0, users: { ann: { roles: ['admin'] } } }
  type State = typeof seed
  const deepFreeze = <T>(value: T): T => {
    if (typeof value === 'object') Object.values(Object.freeze(value) as object).forEach(deepFreeze)
    return value
  }
  const reducers: Record<string, (state: State) => State> = {
    'at the top': (state) => Object.freeze({ ...state, count: 1 }),
    inside: (state) => ({ count: 1, users: Object.freeze({ ...state.users }) }),
    deeply: (state) => deepFreeze({ ...state, count: 1 }),
    'and its state': (state) => ({ ...Object.freeze(state), count: 1 }),
  }
  const inStore = (reduce: (state: State) => State, logFormat?: number) => {
    const root = new RootReducer({ one: slice({ name: 'one', initial: seed, reducers: (reducer) => ({ run: reducer(reduce) }) }) })
    return root.reduce(
      root.initial,
      { type: 'one/run' },
      1,
      logFormat === undefined ? undefined : { logFormat, stateBytes: 0, maxStateBytes: null },
    )
  }

  it.each(Object.entries(reducers))('%s', (_, reducer) => {
    const machine = scanMachine(reducer, seed)
    const before = machine.seed()
    const { state } = machine.reduce(before, undefined)
    expect(state).toEqual({ ...seed, count: 1 })
    expect(state.users.ann).toBe(before.users.ann)
    expect(inStore(reducer)).toMatchObject({ problem: null, state: { one: state } })
  })

  it('also if the freeze first meets an array of one item', () => {
    const machine = scanMachine((state) => deepFreeze({ ...state, count: 1 }), { count: 0, tags: ['a'] })
    expect(machine.reduce(machine.seed(), undefined).state).toEqual({ count: 1, tags: ['a'] })
  })

  it('also if parts of the draft are inside a new Map', () => {
    type Rows = { rows: Map<string, object> }
    const codec = {
      encode: ({ rows }: Rows) => json().encode([...rows]),
      decode: (data: Uint8Array) => ({ rows: new Map(json<[string, object][]>().decode(data)) }),
    }
    const wrap = ({ rows }: Rows) => Object.freeze({ rows: new Map([...rows]).set('b', Object.freeze({ inner: rows.get('a') })) })
    const machine = scanMachine(wrap, { rows: new Map([['a', { n: 1 }]]) } as Rows, { codec })
    expect([...machine.reduce(machine.seed(), undefined).state.rows.values()]).toEqual([{ n: 1 }, { inner: { n: 1 } }])
  })

  it('and gets its command anew for the second run', () => {
    const { deploy, send, values: states } = scanCluster()
    deploy({ stateMachine: scanMachine((state: State, counts: number[]) => deepFreeze({ ...state, count: counts.pop()! }), seed) })
    send(1, [[1, 2]])
    expect(states()).toEqual(ids.map(() => ({ ...seed, count: 2 })))
  })

  it('but not a draft that it has changed', () => {
    const reducer = (draft: State) => (Reflect.set(draft, 'count', 1), deepFreeze(draft))
    expect(() => scanMachine(reducer, seed).reduce(seed, undefined)).toThrow()
    expect(inStore(reducer).problem).not.toBeNull()
  })

  it('but not in an entry without an outcome, which has failed in former releases', () => {
    const { reduce } = scanMachine(reducers['at the top']!, seed) as unknown as ScanInternals<null, State, State>
    expect(() => reduce(seed, null, { isUnlogged: true })).toThrow(/revoked/)
    expect(inStore(reducers['at the top']!, 3).problem).toMatch(/revoked/)
  })
})
