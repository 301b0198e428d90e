import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { AsyncLocalStorage } from 'node:async_hooks'
import nodeCrypto from 'node:crypto'
import fs from 'node:fs'
import timers from 'node:timers'
import { scheduler, setImmediate as immediate, setInterval as interval, setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import * as t from 'io-ts'
import { slice, type StateOf, table } from '../../../../streams/store.js'
import { type SimulatedApp, type SimulatedUser, simulateStore } from '../../../../streams/testing.js'

const shop = slice({
  name: 'shop',
  initial: { orders: table<{ total: number; note: string }>() },
  reducers: (reducer) => ({
    placed: reducer(t.type({ id: t.string, total: t.number }), ({ orders }, { id, total }) => orders.set(id, { total, note: 'new' })),
  }),
})
const slices = { shop }
type State = StateOf<typeof slices>

const calm = { faults: [], visits: 1, durationMs: 1_100, eventuallyMs: 30_000, maxShrinkRuns: 0 }
const run = (app: Partial<SimulatedApp<typeof slices>>) => simulateStore(1, () => ({ slices, ...app }), calm)

/** One visit that does the work, and places an order under its result. Gives that result. */
const resultOf = async (work: () => unknown): Promise<unknown> => {
  // The type of the user names no commands, and fits all the same.
  const ann = async ({ dispatch }: SimulatedUser<State>) => dispatch(shop.placed({ id: JSON.stringify(await work()), total: 1 })).result()
  const { state } = await run({ users: { ann } })
  return JSON.parse([...state.shop.orders.keys()][0]!)
}

afterEach(() => {
  jest.useRealTimers()
  jest.restoreAllMocks()
})

describe('simulateStore runs ordinary code', () => {
  const [pause, copy] = [promisify(setTimeout), { setTimeout, clearTimeout }]

  it('with each of the timers of Node', async () => {
    const waits: ReadonlyArray<() => unknown> = [
      () => immediate(),
      () => sleep(5_000),
      () => scheduler.wait(20),
      () => scheduler.yield(),
      () => pause(30),
      () => new Promise((resolve) => timers.setTimeout(resolve, 40)),
      () => new Promise((resolve) => timers.setImmediate(resolve)),
      () => new Promise((resolve) => copy.setTimeout(resolve, 50)),
      () => sleep(9_000, null, { signal: AbortSignal.timeout(60) }).catch(() => null),
      async () => {
        let count = 0
        for await (const _ of interval(35)) if (++count === 2) return
      },
    ]
    const measure = async () => {
      const times: unknown[] = []
      const fired = (): unknown => times.push('fired')
      const [early, late, never] = [copy.setTimeout(fired, 1), copy.setTimeout(fired, 100), timers.setImmediate(fired)]
      clearTimeout(early)
      timers.clearImmediate(never)
      for (const wait of waits) {
        const before = Date.now()
        await wait()
        copy.clearTimeout(late)
        times.push(Date.now() - before)
      }
      return times
    }
    expect(await resultOf(measure)).toEqual([0, 5_000, 20, 0, 30, 40, 0, 50, 60, 70])
  })

  it('whose timers keep an AsyncLocalStorage', async () => {
    const request = new AsyncLocalStorage<number>()
    const inTimer = (set: (ring: () => void) => unknown) => new Promise((resolve) => set(() => resolve(request.getStore())))
    const work = () => request.run(7, () => Promise.all([setTimeout, setImmediate, timers.setTimeout].map(inTimer)))
    expect(await resultOf(work)).toEqual([7, 7, 7])
  })

  it('with each clock', async () => {
    const years = new Intl.DateTimeFormat('en', { year: 'numeric' })
    const work = async () => {
      const [pair, nanoseconds, uptime] = [process.hrtime(), process.hrtime.bigint(), process.uptime()]
      await sleep(2_500)
      const passed = [process.hrtime(pair), Number(process.hrtime.bigint() - nanoseconds), Math.round(10 * (process.uptime() - uptime))]
      const origin = performance.timeOrigin + performance.now() - Date.now()
      return [...passed, origin, years.format(), years.formatToParts()[0]!.value, years.format(1e12), new Date().constructor === Date]
    }
    expect(await resultOf(work)).toEqual([[2, 5e8], 25e8, 25, 0, '2030', '2030', '2001', true])
    expect([new Date().constructor, years.format()]).toEqual([Date, String(new Date().getFullYear())])
  })

  it('with the random numbers of node:crypto', async () => {
    const work = async () => [
      nodeCrypto.randomBytes(2).toString('hex'),
      (await promisify(nodeCrypto.randomBytes)(2)).toString('hex'),
      [...nodeCrypto.randomFillSync(new Uint16Array(3), 1, 1)],
      nodeCrypto.randomInt(1e6, 2e6),
    ]
    const drawn = await resultOf(work)
    expect(drawn).toEqual([
      expect.stringMatching(/^\w{4}$/),
      expect.stringMatching(/^\w{4}$/),
      [0, expect.any(Number), 0],
      expect.any(Number),
    ])
    expect(await resultOf(work)).toEqual(drawn)
  })

  it('with UUIDs of version 7, which have the time of an Instant in `startsAt`', async () => {
    const ids: string[] = []
    const ann = ({ dispatch }: SimulatedUser<State>) => {
      ids.push(nodeCrypto.randomUUIDv7())
      return dispatch(shop.placed({ id: ids.at(-1)!, total: 1 })).result()
    }
    const startsAt = Temporal.Instant.fromEpochMilliseconds(0x0200_0000_0000)
    await simulateStore(1, () => ({ slices, users: { ann } }), { ...calm, startsAt })
    expect(ids).toEqual([expect.stringMatching(/^02000000-\w{4}-7\w{3}-[89ab]\w{3}-\w{12}$/), ids[0]])
  })

  it('with ids that no seed repeats, and warns once', async () => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    const pool: string[] = []
    const pooledId = (): string | undefined => {
      if (pool.length === 0)
        pool.push(
          ...Buffer.from(crypto.getRandomValues(new Uint8Array(100)))
            .toString('hex')
            .match(/.{20}/g)!,
        )
      return pool.pop()
    }
    for (let i = 0; i < 2; i++) await resultOf(() => Promise.all([Promise.resolve(pooledId()), sleep(1_000 * Math.random())]))
    expect(warn.mock.calls).toEqual([[expect.stringContaining('nanoid')]])
  })

  it('with a logger that writes to the standard output', async () => {
    expect(await resultOf(() => new Promise((resolve) => fs.write(1, '', (...args) => resolve(args))))).toEqual([null, 0, ''])
  })

  it('under the fake timers of jest', async () => {
    jest.useFakeTimers()
    expect(await resultOf(() => new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve, 1))))).toBe(1)
  })

  it("but refuses to begin while sinon has replaced Node's own timers", async () => {
    Object.assign(jest.spyOn(timers, 'setImmediate'), { clock: {} })
    await expect(run({})).rejects.toThrow('clock.restore()')
  })
})

describe('a failure shows the row, and not the whole state', () => {
  const setup: SimulatedApp<typeof slices>['setup'] = (store) =>
    Array.from({ length: 60 }, (_, i) => store.dispatch(shop.placed({ id: `o${i}`, total: i })))
  const users = { ann: ({ dispatch }: SimulatedUser<State>) => dispatch(shop.placed({ id: 'o59', total: -1 })).result() }
  const isSound = ({ shop: { orders } }: State): boolean => [...orders.values()].every(({ total }) => total >= 0)
  const changed = '  shop.orders.o59: {"total":59,"note":"new"} → {"total":-1,"note":"new"}'

  it.each([
    ['always', { always: isSound }, changed],
    ['pagesAlways', { serve: {}, pagesAlways: isSound }, changed],
    ['eventually', { eventually: isSound }, '  shop.orders.o59: {"total":-1,"note":"new"}'],
  ])('%s', async (_, rule, line) => {
    const { message } = (await run({ setup, users, ...rule }).catch((error: unknown) => error)) as Error
    expect(message.split('\n\n')[0]!.split('\n').slice(2)).toEqual([line])
  })
})
