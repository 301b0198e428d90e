import { beforeAll, describe, expect, it, jest } from '@jest/globals'
import { from, map, of } from 'rxjs'
import { z } from 'zod'
import { beginHistory } from '../../src/dataKind.js'
import { logIndex } from '../../src/raft/ids.js'
import { anonymous } from '../../src/products/kv/command.js'
import { historyId } from '../../src/products/kv/ids.js'
import { encodeRequest } from '../../src/products/kv/requestCodec.js'
import type { KvStore } from '../../src/products/kv/store.js'
import { key } from '../../src/products/service/key.js'
import { undecodable } from '../../src/products/store/format/cannotApply.js'
import { present } from '../../streams/base/rx/present.js'
import {
  bytes,
  type Codec,
  createRaft,
  json,
  memoryNetwork,
  memoryStorage,
  type Raft,
  type RaftOptions,
  scanMachine,
  type StateMachine,
  utf8,
  VirtualScheduler,
} from '../../streams/index.js'
import { createKvServer } from '../../streams/products/kv/server/kvServer.js'
import { kvStateMachine } from '../../streams/products/kv/server/stateMachine.js'
import type { OpenStorage } from '../../streams/storage/storage.js'
import { createStore, slice } from '../../streams/store.js'

beforeAll(() => void jest.spyOn(console, 'warn').mockImplementation(() => undefined))

const sum = slice({ name: 'sum', initial: 0, reducers: (reducer) => ({ added: reducer(z.number(), (total, n) => total + n) }) })
const append = { caller: anonymous, command: { _tag: 'Append', key: key('a'), value: Uint8Array.of(1), prevKv: false } } as const
const appendsIn = ({ revision }: KvStore) => revision - 1

type Parts = Pick<RaftOptions, 'id' | 'network' | 'storage'> & { scheduler: VirtualScheduler; snapshots: { everyEntries?: number } }
type Open = (parts: Parts) => {
  readonly server: Pick<Raft, 'start' | 'kill'>
  readonly raft: Pick<Raft, 'stopped$' | 'state$'>
  readonly write: () => unknown
  readonly count: () => unknown
}

/** A plain state machine that counts its commands. Its snapshot has the bytes of a scan's sum. */
const counting =
  (command: unknown): Open =>
  (parts) => {
    let [count, index] = [0, logIndex(0)]
    const stateMachine: StateMachine<unknown, number> = (apply$, snapshot) => {
      if (snapshot !== null) [count, index] = [json<number>().decode(snapshot.data), snapshot.index]
      return apply$.pipe(map((msg) => ({ index: (index = msg.index), result: ++count })))
    }
    const snapshots = { ...parts.snapshots, take: () => of({ index, data: json().encode(count) }) }
    const raft = createRaft({ ...parts, codec: json(), stateMachine, snapshots })
    return { server: raft, raft, write: () => raft.propose(command), count: () => count }
  }

/** Each kind of server counts its writes. */
const kinds = {
  store: (parts) => {
    const store = createStore({ ...parts, slices: { sum } })
    return { server: store, raft: store.raft, write: () => store.dispatch(sum.added(1)), count: () => store.getState().sum }
  },
  scan: (parts) => {
    const raft = createRaft({ ...parts, stateMachine: scanMachine((total: number, n: number) => total + n, 0) })
    return { server: raft, raft, write: () => raft.propose(1), count: () => present(raft.value$) }
  },
  plain: counting(1),
  keyValue: (parts) => {
    const server = createKvServer(parts)
    return { server, raft: server.raft, write: () => server.submit(append), count: () => appendsIn(server.store()) }
  },
} satisfies Record<string, Open>

/** Runs one server after another on the same storage, whose log begins with `commands`. Each server writes twice. */
const oneStorage = (hasSnapshots: boolean, commands: ReadonlyArray<Uint8Array> = []) => {
  const scheduler = new VirtualScheduler()
  const stored = memoryStorage(['n1'], { scheduler })
  const pass = () => scheduler.runUntil(scheduler.now() + 2_000)
  const run = (open: Open) => {
    let writes = 0
    const counted = (opened: OpenStorage): OpenStorage => ({ ...opened, write: (batch) => (writes++, opened.write(batch)) })
    const storage = { open: () => from(stored.open()).pipe(map(counted)) }
    const snapshots = hasSnapshots ? { everyEntries: 1 } : {}
    const { server, raft, write, count } = open({
      id: 'n1',
      network: memoryNetwork({ scheduler }).join('n1'),
      storage,
      scheduler,
      snapshots,
    })
    server.start()
    for (const step of [pass, write, pass, write, pass]) step()
    const seen = { stopped: present(raft.stopped$) ?? null, count: count(), writes, base: present(raft.state$)?.log.base.index ?? 0 }
    server.kill()
    pass()
    return seen
  }
  const unwritten = [...commands]
  run((parts) => {
    const raft = createRaft(parts)
    return { server: raft, raft, write: () => unwritten.splice(0).map((command) => raft.propose(command)), count: () => null }
  })
  return run
}

const names = { store: 'a store', scan: 'a scan', plain: 'a plain state machine', keyValue: 'a key/value store' }
const all = Object.keys(kinds) as ReadonlyArray<keyof typeof kinds>
const pairs = all.flatMap((first) => all.map((second) => [first, second] as const))
const continues = ([first, second]: (typeof pairs)[number]) => first === second || [first, second].sort().join() === 'plain,scan'

describe.each([
  ['with a snapshot', true],
  ['without a snapshot', false],
])('%s', (_, hasSnapshots) => {
  it.each(pairs.filter((pair) => !continues(pair)))(
    'the data of a %s server is refused by a %s server, and stays whole',
    (first, second) => {
      const run = oneStorage(hasSnapshots)
      expect(run(kinds[first]).base > 0).toBe(hasSnapshots)
      const message = expect.stringContaining(`holds the data of ${names[first]}, and it was opened for ${names[second]}.`)
      expect(run(kinds[second])).toMatchObject({ stopped: { _tag: 'WrongIdentity', message }, writes: 0 })
      expect(run(kinds[first])).toMatchObject({ stopped: null, count: 4 })
    },
  )

  it.each(pairs.filter(continues))('the data of a %s server is continued by a %s server', (first, second) => {
    const run = oneStorage(hasSnapshots)
    run(kinds[first])
    // A plain server follows the log of a scan, and adds no command to it.
    const counts = first === second ? [4, 6] : [first === 'scan' ? 2 : 4, 4]
    expect([run(kinds[second]), run(kinds[first])]).toMatchObject(counts.map((count) => ({ stopped: null, count })))
  })

  it.each([
    ['bytes', bytes, encodeRequest(append)],
    ['requests', { encode: encodeRequest, decode: (command: Uint8Array) => command }, append],
  ])('`kvStateMachine` with %s as its commands continues a key/value store', (_, codec, command) => {
    const run = oneStorage(hasSnapshots)
    run(kinds.keyValue)
    const byHand: Open = (parts) => {
      const { stateMachine, store$, take } = kvStateMachine({ scheduler: parts.scheduler })
      const raft = createRaft({
        ...parts,
        codec: codec as Codec<Uint8Array, unknown>,
        stateMachine,
        stateMachineVersion: 8,
        snapshots: { ...parts.snapshots, take },
      })
      return { server: raft, raft, write: () => raft.propose(command), count: () => appendsIn(store$.value) }
    }
    expect([run(byHand), run(kinds.keyValue)]).toMatchObject([4, 6].map((count) => ({ stopped: null, count })))
  })

  it.each([
    ['store', bytes, null],
    ['store', utf8, { _tag: 'WrongIdentity' }],
    ['keyValue', utf8, { _tag: 'WrongIdentity' }],
  ] as const)('a server without a state machine reads the log of a %s server only as bytes (%#)', (first, codec, stopped) => {
    const run = oneStorage(hasSnapshots)
    run(kinds[first])
    const reader: Open = (parts) => {
      const raft = createRaft({ ...parts, codec: codec as Codec<unknown>, stateMachineVersion: first === 'store' ? 1 : 8, snapshots: {} })
      return { server: raft, raft, write: () => null, count: () => null }
    }
    expect(run(reader)).toMatchObject({ stopped })
  })

  it.each([{ _tag: 'Register' }, { _tag: 'Begin' }, { _tag: 'Begin', version: 1, initial: {} }])(
    'the command %j of a user is not a store’s',
    (command) => {
      const run = oneStorage(hasSnapshots)
      const tagged = counting(command)
      expect([run(tagged), run(tagged)]).toMatchObject([2, 4].map((count) => ({ stopped: null, count })))
    },
  )
})

it('a plain state machine that a former release has run on the remains of a store keeps its data', () => {
  const run = oneStorage(false, [{ _tag: 'Begin', version: 1, initial: {}, logFormat: 2 }, 1].map(json().encode))
  expect(run(kinds.plain)).toMatchObject({ stopped: null, count: 4 })
})

it('a user’s binary command that looks like the first one of the key/value store is not taken for it', () => {
  const run = oneStorage(false, [beginHistory])
  const codec = { encode: () => beginHistory, decode: () => 'a frame' }
  const framed: Open = (parts) => {
    const raft = createRaft({ ...parts, codec })
    return { server: raft, raft, write: () => null, count: () => null }
  }
  expect(run(framed)).toMatchObject({ stopped: null })
})

it('a plain server with bytes is told of the key/value store, and not that its code is too old', () => {
  const run = oneStorage(false)
  run(kinds.keyValue)
  const raw: Open = (parts) => {
    const raft = createRaft(parts)
    return { server: raft, raft, write: () => null, count: () => null }
  }
  expect(run(raw)).toMatchObject({ stopped: { message: expect.stringContaining('holds the data of a key/value store') } })
})

it('the signature of the key/value store is its first command', () => {
  const command = { _tag: 'BeginHistory', id: historyId('f'.repeat(16)), anew: false } as const
  expect(encodeRequest({ caller: anonymous, command })).toEqual(beginHistory)
})

it.each([
  ['a scan or another state machine', utf8.encode('{"add":1}')],
  ['a later release', utf8.encode('{"_tag":"Future"}')],
])('a store says that %s has written an entry that it cannot decode', (writer, entry) => {
  expect(undecodable(7, entry).message).toContain(`written by ${writer}`)
})
