import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { text } from '../../src/options/checks.js'
import { checked, known } from '../../src/options/given.js'
import { checkNames } from '../../src/options/names.js'
import { createRaft, memoryNetwork, memoryStorage, scanMachine, VirtualScheduler } from '../../streams/index.js'
import { createClient, createKvServer, kvStateMachine, memoryTransport } from '../../streams/kv.js'
import { openRaft, openStore } from '../../streams/node.js'
import { type App, connectStore, createStore, reducer, remoteQueries } from '../../streams/store.js'
import { resolvedConnect } from '../../streams/products/store/page/options.js'
import { resolvedServeStore } from '../../streams/products/store/serve/options.js'
import { pureStore, simulateStore } from '../../streams/testing.js'
import { counter } from '../products/store/cluster.js'

const parts = () => ({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
const place = { id: 'n1', peers: 'local', data: 'never made' }
const slices = { counter }
const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)
const client = () => createClient({ transport: memoryTransport([]), endpoints: ['n1'] })

/** Its clock stands still, and it waits for its token, so it never connects. */
const openPage = () =>
  connectStore({
    url: 'ws://localhost',
    slices,
    queries: remoteQueries(),
    webSocket: Object as never,
    token: () => new Promise<never>(() => undefined),
    scheduler: new VirtualScheduler(),
  })

/** Each gives these options to a function, beside those that it needs. */
const at = {
  createRaft: (options: object) => createRaft({ ...parts(), ...options }),
  scan: (options: object) => createRaft({ ...parts(), stateMachine, ...options }),
  createStore: (options: object) => createStore({ ...parts(), slices, ...options }),
  createKvServer: (options: object) => createKvServer({ ...parts(), ...options }),
  openRaft: (options: object) => openRaft({ ...place, ...options }),
  openStore: (options: object) => openStore({ ...place, slices, ...options }),
  serveStore: (options: object) => resolvedServeStore({ port: 0, authenticate: () => true, ...options }),
  connectStore: (options: object) => resolvedConnect({ url: 'ws://localhost', slices, webSocket: Object as never, ...options }),
  simulateStore: (options: object) => simulateStore(1, () => ({ slices, ...options })),
  reducer: (options: object) => reducer(t.void, () => undefined, options),
  propose: (options: object) => createRaft(parts()).propose(Uint8Array.of(1), options),
  'propose at a scan': (options: object) => createRaft({ ...parts(), stateMachine }).propose(1, options),
  'page.dispatch': (options: object) => openPage().dispatch(counter.added(1), options),
  'page.query$': (options: object) => openPage().query$('sum', ...([null, options] as unknown as [null])),
  'page.queryStore': (options: object) => openPage().queryStore('sum', ...([null, options] as unknown as [null])),
  changes: (options: object) => createRaft(parts()).changes(options),
  dispatch: (options: object) => createStore({ ...parts(), slices }).dispatch(counter.added(1), options),
  put: (options: object) => client().put('a', 'b', options),
}

it.each<[keyof typeof at, object, string]>([
  ['reducer', { interal: true }, 'interal: is not an option: did you mean internal?'],
  ['reducer', { isInternal: true }, 'did you mean internal?'],
  ['reducer', { x: 1 }, 'x: is not an option: there are prepare, since and internal'],
  ['serveStore', { canDispatch: () => false }, 'did you mean mayDispatch?'],
  ['serveStore', { auth: () => false }, 'did you mean authenticate?'],
  ['openStore', { archives: {} }, 'did you mean archive?'],
  ['propose at a scan', { idempotencykey: 'a' }, 'did you mean idempotencyKey?'],
  ['dispatch', { idempotencykey: 'a' }, 'did you mean idempotencyKey?'],
  ['propose at a scan', { key: 'a' }, 'did you mean idempotencyKey?'],
  ['createRaft', { xyz: null }, 'xyz: is not an option: leave it out'],
  ['createRaft', { constructor: 1, toString: 1 }, 'constructor: is not an option'],
  // Only another function can honour these.
  ['page.dispatch', { idempotencyKey: 'a' }, 'a page repeats its commands by itself'],
  ['propose', { idempotencyKey: 'a' }, 'let your state machine drop duplicates'],
  ['changes', { fromnow: true }, 'did you mean fromNow?'],
  ['page.query$', { linearizable: true }, 'or call `page.query`'],
  ['page.queryStore', { signal: 1 }, 'signal: is not an option'],
  ['openRaft', { archive: {} }, 'save this server with backup()'],
  ['createRaft', { idempotencyKeys: {} }, 'only a store and a server with a scanMachine have keys'],
  ['createStore', { stateMachine }, 'stateMachine: is not an option'],
  ['createStore', { snapshots: { take: () => [] } }, 'snapshots.take: is not an option: this server takes its snapshots by itself'],
  ['put', { revision: 3 }, 'revision: is not an option: there are timeoutMs, signal and lease'],
  // These have been removed.
  ['createRaft', { maxHandedOver: 1 }, 'write maxApplying'],
  ['createKvServer', { beside: {} }, "with the server's `ask`"],
  ['createStore', { stopIfOutvoted: false }, 'always stops serving'],
  ['openStore', { stopIfOutvoted: true }, 'always stops serving'],
  ['serveStore', { defaultVersion: 1 }, 'pass `version` to `connectStore`'],
  // These are inside an option.
  ['createRaft', { snapshots: { everyEntry: 1 } }, 'snapshots.everyEntry: is not an option: did you mean everyEntries?'],
  ['createRaft', { electionTimeoutMs: { min: 300, max: 600, mean: 400 } }, 'electionTimeoutMs.mean: is not'],
  ['createRaft', { leases: { maxClockDrift: 0, ms: 1 } }, 'leases.ms: is not an option: there is only maxClockDrift'],
  ['scan', { idempotencyKeys: { keep: 1 } }, 'idempotencyKeys.keep: is not'],
  ['createKvServer', { limits: { maxKeys: 1 } }, 'limits.maxKeys: is not'],
  ['createKvServer', { compaction: { everyMs: 1, keep: 1 } }, 'compaction.keep: is not'],
  ['createKvServer', { snapshots: { every: 1 } }, 'snapshots.every: is not'],
  ['openRaft', { heal: { voters: 3 } }, 'heal.voters: is not an option: did you mean maxVoters?'],
  ['connectStore', { reconnectMs: { min: 1, max: 2, factor: 2 } }, 'reconnectMs.factor: is not'],
  ['simulateStore', { alwais: () => true }, 'did you mean always?'],
  ['simulateStore', { serve: { canDispatch: () => false } }, 'serve.canDispatch: is not'],
  ['simulateStore', { previous: { slices, always: () => true } }, 'previous.always: is not'],
])('%s refuses %j', (name, options, message) =>
  expect((async () => void (await at[name](options)))()).rejects.toMatchObject({
    name: 'InvalidOption',
    message: expect.stringContaining(message),
  }),
)

describe('these pass', () => {
  it('an unknown key whose value is undefined', () => expect(at.createRaft({ archive: undefined }).id).toBe('n1'))

  it('every field of an App, wherever its slices go', () => {
    const app: Required<App<typeof slices>> = { slices, version: 1, migrations: {}, commandMigrations: {}, activation: 'manual' }
    expect([at.createStore(app).getState(), at.connectStore(app).builtFor, pureStore(app).initial]).toEqual([
      { counter: 0 },
      1,
      { counter: 0 },
    ])
  })

  it('an instance of a class, whose guard counts', () => {
    class Options {
      readonly port = 0
      mayDispatch = () => false
      authenticate() {
        return false
      }
      describe() {
        return 'not an option'
      }
    }
    expect(resolvedServeStore(new Options()).authenticate(null)).toBe(false)
  })

  it('what a key/value server gives to its state', () => expect(at.createKvServer({ state: kvStateMachine }).id).toBe('n1'))
})

it('takes no option from Object.prototype', () => expect(known<{ valueOf?: unknown }, 'valueOf'>({}, ['valueOf'])).toEqual({}))

it('a list of names compiles only if it is exact', () => {
  const options: { readonly a?: string; readonly b?: string } = { a: 'a', b: 'b' }
  checkNames(options, ['a', 'b'])
  // @ts-expect-error a missing name
  expect(() => checkNames(options, ['a'])).toThrow('b: is not an option')
  // @ts-expect-error a surplus name
  checkNames(options, ['a', 'b', 'c'])
  const [short, long] = [{ a: text }, { a: text, b: text, c: text }]
  // @ts-expect-error a missing check
  expect(() => checked(options, {}, short)).toThrow('b: is not an option')
  // @ts-expect-error a surplus check
  expect(() => checked(options, {}, long)).toThrow('c: must be a string')
})
