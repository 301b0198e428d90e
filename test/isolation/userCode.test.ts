import { describe, expect, it, jest } from '@jest/globals'
import * as t from 'io-ts'
import { noop } from 'rxjs'
import type { z } from 'zod'
import { z as z3 } from 'zod/v3'
import { RootReducer } from '../../src/store/reduce/rootReducer.js'
import { json, scanMachine } from '../../streams/index.js'
import type { ScanInternals } from '../../streams/raft/scan/internals.js'
import { answer, decline, query, slice, table } from '../../streams/store.js'
import { last, record } from '../kv/server/cluster.js'
import { scanCluster } from '../raft/scan/cluster.js'
import { counter, ids, running } from '../store/cluster.js'
import { site } from '../store/query/site.js'
import { issue, work } from '../store/query/work.js'
import { hostileValues, nested, placesAndWays, raise, saboteur } from './hostile.js'
import { watchUnhandled } from './unhandled.js'

const unhandled = watchUnhandled()
const values = hostileValues(1)
const tagOf = (event: unknown) => (event as { _tag: string } | undefined)?._tag
const schemaOf = (validate: (value: unknown) => unknown) => ({ '~standard': { version: 1 as const, validate } }) as z.ZodType<number>

describe('a scan goes on', () => {
  it.each(placesAndWays('reducer', 'field', 'answer', 'decline', 'result', 'command codec', 'encode', 'decode'))(
    'if its %s %s anything',
    async (place, how) => {
      const code = saboteur(place, how)
      const reducer = (draft: { list: number[]; field?: unknown }) => {
        draft.field = code.at('field', 1, draft.list)
        if (code.value !== null && place === 'answer') return answer(code.at(place, 1, draft))
        if (code.value !== null && place === 'decline') return decline(code.at(place, 1, draft))
        return code.at<unknown>('reducer', undefined, draft)
      }
      const { encode, decode } = json<never>()
      const codec = {
        encode: (state: never) => code.at('encode', encode(state)),
        decode: (data: Uint8Array) => code.at('decode', decode(data)),
      }
      const stateMachine = scanMachine(reducer as () => void, { list: [1] }, {
        result: () => code.at('result', 1),
        ...(place in codec && { codec }),
      } as never)
      const { deploy, servers, run, stops } = scanCluster()
      deploy({ stateMachine, codec: { encode, decode: (data: Uint8Array) => code.at('command codec', decode(data)) } })
      for (const [i, value] of values.entries()) {
        code.value = value
        const calls = [servers[0]!.propose(1, { idempotencyKey: `${i}` } as never), servers[1]!.propose(1)]
        run(50)
        code.value = null
        // A leader whose codec fails hands over, and calls wait for that.
        for (let waits = 0; place in codec && waits < 20 && !calls.every((call) => record<unknown>(call).completed); waits++) run(500)
        const ends = calls.map((call) => tagOf(last<unknown>(call)))
        expect([value.name, ends, stops]).toEqual([
          value.name,
          ends.map(() => expect.stringMatching(/Applied|Threw|Declined|Indeterminate|Transferring|NotLeader/)),
          [],
        ])
      }
      expect([code.hits > 0, await unhandled()]).toEqual([true, []])
    },
  )
})

describe('a store goes on', () => {
  const places = ['reducer', 'field', 'row', 'answer', 'decline', 'codec', 'schema', 'args', 'allow', 'select', 'read', 'due', 'schedule']
  it.each(placesAndWays(...places))('if its %s %s anything', async (place, how) => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(noop)
    const code = saboteur(place, how)
    const codec = new t.Type('n', t.number.is, (n) => code.at('codec', t.success(n as number)), t.identity)
    const box = slice({
      name: 'box',
      initial: { rows: table<{ at: number; part?: unknown }>().index('at'), list: [1], field: 1 },
      reducers: (reducer) => ({
        checked: reducer(
          schemaOf((value) => code.at('schema', { value })),
          noop,
        ),
        run: reducer(codec, (draft, n) => {
          draft.field = code.at('field', n, draft.list)
          draft.rows.set(`${n}`, { at: 0, part: code.at('row', 1, draft.list) })
          if (place === 'answer' || place === 'decline')
            return (place === 'answer' ? answer(code.at(place, 1, draft.list)) : decline(code.at(place, 1, draft.list))) as never
          return code.at<unknown>('reducer', undefined, draft.list) as never
        }),
        done: reducer(t.string, ({ rows }, id) => void rows.delete(id)),
      }),
    })
    const asked = query(
      schemaOf((value) => code.at('args', { value })),
      { allow: () => code.at('allow', true), select: (state: object) => code.at('select', 1, state) },
    )
    const { leader, store, run } = running({ box, counter })
    const jobs = [
      record(leader().due('due', { rows: (state) => state.box.rows, at: 'at', work: ({ id }) => code.at('due', box.done(id)) })),
      record(leader().schedule('schedule', { everyMs: 50 }, () => code.at('schedule', undefined))),
    ]
    for (const [i, value] of values.entries()) {
      code.value = value
      for (const command of [box.run(i), box.checked(i)])
        try {
          leader().dispatch(command)
        } catch {
          // The caller's own command has failed.
        }
      const other = record(leader().dispatch(counter.added(1)))
      const result = record(leader().query$(asked, i, { user: { id: 'ann' } }))
      record(leader().read$((state) => code.at('read', state)))
      run(100)
      await Promise.resolve()
      code.value = null
      result.stop()
      expect([value.name, tagOf(other.values[0]), result.error === undefined]).toEqual([value.name, 'Reduced', true])
    }
    expect([code.hits > 0, await unhandled(), jobs.map(({ error }) => error === undefined)]).toEqual([true, [], [true, true]])
    expect(ids.map((id) => last(store(id).stopped$))).toEqual([undefined, undefined, undefined])
    warn.mockRestore()
  })

  it.each(placesAndWays('authenticate', 'view', 'mayDispatch', 'onPage', 'allow', 'select'))(
    'for other pages if %s %s anything',
    async (place, how) => {
      const code = saboteur(place, how)
      const at = <T>(here: string, id: string | null, usual: T): T => (id === 'ben' ? usual : code.at(here, usual))
      const asked = query<number, object, { id: string }>({
        allow: (_, __, { user }) => at('allow', user.id, true),
        select: (_, __, { user }) => at('select', user.id, 1),
      })
      const { open, run } = await site({
        authenticate: (token) => at('authenticate', token, token),
        view: (_, user) => at('view', user!.id, {}),
        mayDispatch: (_, user) => at('mayDispatch', user!.id, true),
        onPage: (user) => at('onPage', user!.id, undefined),
        queries: { asked },
      })
      const ben = open('ben')
      await run()
      const connections = record(ben.connection$)
      for (const [i, value] of values.entries()) {
        code.value = value
        const page = open(`user${i}`)
        record(page.query$('asked'))
        page.dispatch(work.deleted('a'))
        await run(40)
        page.close()
      }
      const dispatched = record(ben.dispatch(work.filed({ z: issue(1) })))
      await run()
      expect([code.hits > 0, await unhandled(), tagOf(dispatched.values[0]), connections.values.map(tagOf)]).toEqual([
        true,
        [],
        'Reduced',
        ['Following'],
      ])
    },
  )
})

it('a command does not fail because `onTrouble` throws at its warning', async () => {
  const warn = jest.spyOn(console, 'warn').mockImplementation(noop)
  const box = slice({ name: 'box', initial: {}, reducers: (reducer) => ({ emptied: reducer(() => 0 as never) }) })
  const { endOf } = running({ box }, { onTrouble: () => raise(new Error('a mistake')) })
  expect([tagOf(endOf(box.emptied())), await unhandled()]).toEqual(['Reduced', []])
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('`onTrouble` has failed'))
  warn.mockRestore()
})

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
