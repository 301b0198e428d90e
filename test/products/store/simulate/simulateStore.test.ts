import { describe, expect, it, jest } from '@jest/globals'
import { pbkdf2 } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { mock } from 'node:test'
import { promisify } from 'node:util'
import * as t from 'io-ts'
import { firstValueFrom, throwError, timer } from 'rxjs'
import { answer, decline, slice } from '../../../../streams/store.js'
import { type SimulatedApp, simulateStore, type SimulateStoreOptions, SimulationError } from '../../../../streams/testing.js'
import { faultNames } from '../../../../streams/products/store/simulate/faults/plan.js'
import { Time } from '../../../../streams/testing/runtime/time.js'
import { apiEntries } from '../../../docs/api.js'

const oh = (): never => {
  throw new Error('oh')
}

const counter = slice({
  name: 'counter',
  initial: 0,
  reducers: (reducer) => ({
    added: reducer(t.number, (sum, n) => sum + n),
    drawn: reducer(() => Math.random()),
    padded: reducer(() => answer('#'.repeat(3_000))),
    broken: reducer((): number => oh()),
    refused: reducer(() => decline('no')),
  }),
})
const slices = { counter }
type App = SimulatedApp<typeof slices>
type Visit = NonNullable<App['users']>[string]

const adding: Visit = ({ dispatch }) => dispatch(counter.added(1)).result()
const calm = { faults: [], durationMs: 2_000, eventuallyMs: 30_000, maxShrinkRuns: 0 }
const run = (app: Partial<App>, options: SimulateStoreOptions = {}, seed = 1) =>
  simulateStore(seed, () => ({ slices, users: { ann: adding }, ...app }), { ...calm, ...options })
const failureOf = async (running: Promise<unknown>): Promise<SimulationError> => {
  const error = await running.catch((thrown: unknown) => thrown)
  if (error instanceof SimulationError) return error
  throw new Error(`It has not failed as a simulation: ${String(error)}`)
}

describe('ordinary code', () => {
  it('has types without annotations', async () => {
    const { state, commands } = await simulateStore(
      1,
      () => {
        const app = { slices, version: 1 }
        return {
          ...app,
          serve: {
            authenticate: (token) => ({ id: token!, factor: 2 }),
            view: (all, user) => ({ counter: all.counter * user.factor }),
            mayDispatch: () => true,
          },
          users: {
            ann: async ({ dispatch, read, getState }) => {
              // @ts-expect-error -- the store has no such command
              expect(() => dispatch({ type: 'other/added' })).toThrow('no slice')
              await dispatch(counter.added(3)).result()
              expect(getState().counter).toBe(await read((all) => all.counter * 2))
            },
          },
          pagesAlways: (seen) => seen.counter % 6 === 0,
        }
      },
      { ...calm, visits: 2 },
    )
    expect([state.counter + 0, commands]).toEqual([6, 2])
  })

  it('gets its time and its random numbers from the seed', async () => {
    const drawn: string[] = []
    const ann: Visit = async (user) => {
      const [wall, monotonic] = [Date.now(), performance.now()]
      clearTimeout(Number(setTimeout(() => drawn.push('cleared'), 1)))
      await new Promise((resolve) => setTimeout(resolve, 1_000))
      await new Promise((resolve) => AbortSignal.timeout(200).addEventListener('abort', resolve))
      await firstValueFrom(timer(30))
      await new Promise(setImmediate)
      expect([Date.now() - wall, performance.now() - monotonic, new Date().getUTCFullYear()]).toEqual([1_230, 1_230, 2030])
      drawn.push([Math.random(), crypto.randomUUID(), crypto.getRandomValues(new Uint32Array(2))].join())
      await adding(user)
    }
    await Promise.all([1, 2].map((seed) => run({ users: { ann } }, { visits: 1 }, seed)))
    expect([drawn.length, new Set(drawn).size]).toEqual([4, 2])
  })

  it('may have a random reducer, since one run at the leader counts', async () => {
    const ann: Visit = ({ dispatch }) => dispatch(counter.drawn()).result()
    const { state } = await run({ serve: {}, users: { ann } }, { faults: ['restart'] })
    expect(state.counter % 1).toBeGreaterThan(0)
  })

  it('finds the globals as they were, also after a throw', async () => {
    const globals = (): unknown => [
      Date,
      Date.now,
      setTimeout,
      Math.random,
      console.warn,
      fetch,
      'indexedDB' in globalThis,
      Object.getOwnPropertyNames(crypto),
    ]
    const before = globals()
    await expect(simulateStore(1, () => JSON.parse('{') as App)).rejects.toThrow('JSON')
    await failureOf(run({ always: () => false }))
    expect(globals()).toEqual(before)
  })

  it('runs where a global is missing, as in jsdom', async () => {
    const before = { setImmediate, setTimeout }
    Reflect.deleteProperty(globalThis, 'setImmediate')
    try {
      await run({})
      expect([setTimeout === before.setTimeout, 'setImmediate' in globalThis]).toEqual([true, false])
    } finally {
      Object.assign(globalThis, before)
    }
  })

  it('is refused while the timers of Node are mocked', async () => {
    mock.timers.enable({ apis: ['setInterval'] })
    await expect(run({}).finally(() => mock.timers.reset())).rejects.toThrow('mock.timers.reset()')
  })

  it('does nothing more in a killed replica, and learns of a clean stop', async () => {
    const seen = async (fault: 'blackout' | 'rollingRestart'): Promise<ReadonlyArray<string>> => {
      const [events, newest] = [new Set<string>(), new Map<string, unknown>()]
      const replica: App['replica'] = async (store) => {
        newest.set(store.id, store)
        setInterval(() => newest.get(store.id) !== store && events.add('a timer of a former process'), 50)
        events.add((await firstValueFrom(store.stopped$))._tag)
      }
      await run({ replica }, { faults: [fault] })
      return [...events]
    }
    expect([await seen('blackout'), await seen('rollingRestart')]).toEqual([[], ['Closed']])
  })

  it('runs each tick of an idle day on time, with few steps of the protocol', async () => {
    let steps = 0
    const replica: App['replica'] = (store) => {
      store.raft.inspect$.subscribe(() => steps++)
      return store.schedule('hourly', { everyMs: 3_600_000 }, ({ at }) => store.dispatch(counter.added(Number(Date.now() - at < 500))))
    }
    const { state } = await run({ replica, serve: {} }, { visits: 0, idleMs: 86_400_000 })
    expect(state.counter).toBe(24)
    expect(steps).toBeLessThan(50_000)
  })

  it('wakes a store less than five times a second while it is idle', async () => {
    const step = jest.spyOn(Time.prototype, 'step')
    await run({ serve: {} }, { visits: 1, idleMs: 3_600_000 })
    const actions = step.mock.calls.length
    step.mockRestore()
    expect(actions).toBeLessThan(5 * 3_600)
  })
})

it('a page gets a state whose parts differ in length, on a link that carries one part in a heartbeat', async () => {
  const texts = slice({ name: 'texts', initial: Array.from({ length: 6 }, () => '#'.repeat(81_000)), reducers: {} })
  const { story } = await run(
    { slices: { counter, texts } as typeof slices, serve: { heartbeatMs: 1_000 } },
    {
      visits: 1,
      plan: [
        ['slowPage', 0, 8_000, 1],
        ['reload', 3_000, 0, 0],
      ],
    },
  )
  expect(story.join()).toMatch(/carries 17 kB.*reloads/)
})

it('the reference names each fault', () => {
  const { description } = apiEntries().find(({ name }) => name === 'StoreFaultName')!
  expect(faultNames.filter((name) => !description.includes(`\`${name}\``))).toEqual([])
})

describe('each fault can be chosen alone, and has an effect', () => {
  it.each(faultNames)('%s', async (name) => {
    const large = { users: { ann: ({ dispatch }) => dispatch(counter.padded()).result() }, maxCommandBytes: 1_000 } satisfies Partial<App>
    const app = {
      serve: { offline: true },
      ...(name === 'betweenParts' && large),
      ...(name === 'fullDisk' && { users: large.users }),
      ...(name.endsWith('Sink') && { archive: { everyMs: 500 } }),
      ...(name === 'deploy' && { version: 2, migrations: { 2: <S>(state: S) => state }, previous: { slices } }),
    }
    const { faults } = await run(app, { faults: [name], replicas: name === 'majorityRing' ? 5 : 3, durationMs: 1_500, pauseMs: 400 })
    expect(Object.keys(faults)).toEqual([name])
  })
})

describe('a run fails, and says why', () => {
  let outside = 0
  const ticking: App['replica'] = (store) => store.schedule('tick', { everyMs: 500 }, () => store.dispatch(counter.added(1)))
  const only = (ann: Visit): Partial<App> => ({ users: { ann } })

  it.each<readonly [string, string, Partial<App>]>([
    ['always', 'throws: expect', { always: (state) => expect(state.counter).toBe(0) }],
    ['always', 'cannot be async', { always: (() => Promise.resolve(true)) as never }],
    ['pagesAlways', 'At the page of ann', { serve: {}, pagesAlways: (state) => state.counter === 0 }],
    ['eventually', 'still returns false', { eventually: (state) => state.counter < 0 }],
    ['pages show their view', 'never had', { serve: { view: () => ({ counter: Math.random() }) } }],
    ['no throw', 'The code of ann threw: oh', only(() => Promise.reject(new Error('oh')))],
    ['no throw', 'threw: oh', { replica: (store) => store.singleton('job', () => Promise.reject(new Error('oh'))).subscribe() }],
    ['no throw', 'the job tick threw: oh', { replica: (store) => store.schedule('tick', { everyMs: 500 }, oh).subscribe() }],
    ['no throw', 'threw: in a list', { replica: () => [timer(1), throwError(() => new Error('in a list'))] }],
    ['no throw', 'threw: in a visit', only(() => throwError(() => new Error('in a visit')))],
    ['no throw', 'threw: in setup', { setup: () => throwError(() => new Error('in setup')) }],
    ['no throw', 'threw: in a timer', only(() => setTimeout((): unknown => Promise.reject(new Error('in a timer')), 1))],
    ['no throw', 'throws (oh) at counter/broken', only(({ dispatch }) => dispatch(counter.broken()).result())],
    ['no throw', '`view` threw: oh', { serve: { view: (state) => (state.counter === 1 ? oh() : state) } }],
    ['no throw', '`mayDispatch` threw: oh', { serve: { mayDispatch: oh } }],
    ['checked nothing', 'The servers refuse', { serve: { mayDispatch: () => false }, replica: ticking }],
    ['progress', 'The visit of ann does not end', only(() => new Promise(() => undefined))],
    ['checked nothing', 'No command was reduced', only(({ dispatch }) => dispatch(counter.refused()).outcome())],
    ['real I/O', 'ann waits for a file', only(() => readFile('package.json'))],
    ['real I/O', '`fetch`', only(() => fetch('data:,a'))],
    ['real I/O', 'thread pool', only(() => promisify(pbkdf2)('a', 'b', 1, 8, 'sha256'))],
    ['repeatable', 'second: ', only(({ dispatch }) => dispatch(counter.added(outside++)).result())],
    ['repeatable', '`throttle` of `node:util`', only(({ dispatch }) => dispatch(counter.added(outside++)).result())],
  ])('%s: %s', async (rule, words, app) => {
    const error = await failureOf(run(app))
    expect(error.message.replace(/\p{Cc}\[\d+m/gu, '')).toContain(words)
    expect(error.rule).toBe(rule)
  })

  it('if no fault had an effect', async () => {
    await expect(run({}, { faults: ['majorityRing'] })).rejects.toThrow('No fault had an effect')
  })

  it('in a shrunk story, which its options repeat', async () => {
    const app = (): App => {
      let wishes = 0
      const repeating: Visit = (user) => {
        wishes++
        return Promise.resolve(adding(user)).catch(() => adding(user))
      }
      return { slices, serve: {}, users: { ann: repeating, ben: repeating }, always: (state) => state.counter <= wishes }
    }
    const { seed, options, story, message } = await failureOf(simulateStore(2, app, { faults: ['reload', 'delay'], pauseMs: 300 }))
    expect(options.plan!.map(([name]) => name)).toEqual(['reload'])
    expect(message).toMatch(/reloads the page[^]*gets Indeterminate for counter\/added 1[^]*To repeat it: simulateStore\(2, app, /)
    expect((await failureOf(simulateStore(seed, app, { ...options, maxShrinkRuns: 0 }))).story).toEqual(story)
  })

  it.each<readonly [string, object, object]>([
    ['did you mean always?', { allways: () => true }, {}],
    ['invariant: is not an option', { invariant: () => false }, {}],
    ['previous.replcia', { previous: { slices, replcia: oh } }, {}],
    ['not a command of `previous.slices`', { previous: { slices, changedReducers: ['added'] } }, {}],
    ['belongs in the third argument', { faults: [] }, {}],
    ['would check nothing', { pagesAlways: () => true }, {}],
    ['maxPending', { maxPending: 0 }, {}],
    ['needs `serve`', {}, { faults: ['reload'] }],
    ['faults', {}, { faults: ['flood'] }],
    ['is not an option', {}, { servers: 3 }],
  ])('for a wrong option: %s', async (words, app, options) => {
    await expect(run(app, options)).rejects.toMatchObject({ name: 'InvalidOption', message: expect.stringContaining(words) })
  })
})

it('shrinking gives up a run that is longer than the one that has failed', async () => {
  let runs = 0
  let highest = 0
  const running = simulateStore(
    1,
    (): App => {
      const limit = ++runs <= 2 ? 3 : Infinity // A seed runs twice before it is shrunk.
      return {
        slices,
        users: { ann: adding },
        always: (state) => {
          highest = Math.max(highest, state.counter)
          return state.counter < limit
        },
      }
    },
    { faults: [], pauseMs: 100, maxShrinkRuns: 1 },
  )
  await expect(running).rejects.toMatchObject({ rule: 'always' })
  expect(runs).toBe(3)
  expect(highest).toBeLessThan(6)
})
