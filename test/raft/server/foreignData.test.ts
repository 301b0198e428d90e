import { beforeAll, describe, expect, it, jest } from '@jest/globals'
import { EMPTY, map, of } from 'rxjs'
import { z } from 'zod'
import { beginHistory } from '../../../src/dataKind.js'
import { annotate } from '../../../src/raft/annotated.js'
import * as Kind from '../../../src/raft/annotatedKinds.js'
import { term } from '../../../src/raft/ids.js'
import { commandEntry } from '../../../src/raft/state/entry.js'
import { anonymous } from '../../../src/kv/command.js'
import { historyId } from '../../../src/kv/ids.js'
import { encodeRequest } from '../../../src/kv/requestCodec.js'
import { key } from '../../../src/service/key.js'
import { undecodable } from '../../../src/store/format/cannotApply.js'
import { present } from '../../../streams/base/rx/present.js'
import { createRaft, json, memoryNetwork, memoryStorage, scanMachine, utf8, VirtualScheduler } from '../../../streams/index.js'
import { createKvServer } from '../../../streams/kv/server/kvServer.js'
import { kvStateMachine } from '../../../streams/kv/server/stateMachine.js'
import { createStore, slice } from '../../../streams/store.js'

beforeAll(() => void jest.spyOn(console, 'warn').mockImplementation(() => undefined))

const sum = slice({ name: 'sum', initial: 0, reducers: (reducer) => ({ added: reducer(z.number(), (total, n) => total + n) }) })
const append = { caller: anonymous, command: { _tag: 'Append', key: key('a'), value: Uint8Array.of(1), prevKv: false } } as const
const lengthIn = (store: any) => store.revision - 1

/** A plain state machine that counts its commands, with the bytes of a scan's sum as its snapshot. */
const counting = (parts: any, command: unknown = 1) => {
  let [count, index] = [0, 0]
  const stateMachine = (apply$: any, snapshot: any) => {
    if (snapshot !== null) [count, index] = [json<number>().decode(snapshot.data), snapshot.index]
    return apply$.pipe(map((msg: any) => ({ index: (index = msg.index), result: ++count })))
  }
  const snapshots = { ...parts.snapshots, take: () => of({ index, data: json().encode(count) }) }
  const raft = createRaft({ ...parts, codec: json(), stateMachine, snapshots })
  return { server: raft, raft, write: () => raft.propose(command), count: () => count }
}

/** Each kind of server counts its writes. */
const kinds = {
  store: (parts: any) => {
    const store = createStore({ ...parts, slices: { sum } })
    return { server: store, raft: store.raft, write: () => store.dispatch(sum.added(1)), count: () => store.getState().sum }
  },
  scan: (parts: any) => {
    const raft = createRaft({ ...parts, stateMachine: scanMachine((total: number, n: number) => total + n, 0) })
    return { server: raft, raft, write: () => raft.propose(1), count: () => present(raft.value$) }
  },
  plain: counting,
  keyValue: (parts: any) => {
    const server = createKvServer(parts)
    return { server, raft: server.raft, write: () => server.submit(append), count: () => lengthIn(server.store()) }
  },
}
type Open = (parts: any) => { server: any; raft: any; write: () => unknown; count: () => unknown }

/** Runs one server after another on the same storage. Each writes twice. */
const oneStorage = (hasSnapshots: boolean, commands: ReadonlyArray<Uint8Array> = []) => {
  const scheduler = new VirtualScheduler()
  const stored = memoryStorage(['n1'], { scheduler })
  const entries = commands.map((command) => commandEntry(term(1), command))
  const first = ({ recovered }: any) =>
    entries.length === 0 ? recovered : { ...recovered, currentTerm: 1, log: recovered.log.append(entries) }
  return (open: Open) => {
    let writes = 0
    const counted = (opened: any) => ({
      ...opened,
      recovered: first(opened),
      write: (batch: any) => (writes++, entries.length === 0 ? opened.write(batch) : EMPTY),
    })
    const storage = { open: () => stored.open().pipe(map(counted)) }
    const snapshots = hasSnapshots ? { everyEntries: 1 } : {}
    const { server, raft, write, count } = open({
      id: 'n1',
      network: memoryNetwork({ scheduler }).join('n1'),
      storage,
      scheduler,
      snapshots,
    })
    const pass = () => scheduler.runUntil(scheduler.now() + 2_000)
    server.start()
    for (const step of [pass, write, pass, write, pass]) step()
    const seen = { stopped: present(raft.stopped$) ?? null, count: count(), writes, base: present<any>(raft.state$)?.log.base.index }
    server.kill()
    pass()
    return seen
  }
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
    expect([run(kinds[second]), run(kinds[first])]).toMatchObject([4, 6].map((count) => ({ stopped: null, count })))
  })

  it.each([
    ['bytes', undefined, encodeRequest(append)],
    ['requests', { encode: encodeRequest, decode: (command: Uint8Array) => command }, append],
  ])('`kvStateMachine` with %s as its commands continues a key/value store', (_, codec, command) => {
    const run = oneStorage(hasSnapshots)
    run(kinds.keyValue)
    const byHand: Open = (parts) => {
      const { stateMachine, store$, take } = kvStateMachine(parts)
      const raft: any = createRaft({ ...parts, codec, stateMachine, stateMachineVersion: 8, snapshots: { ...parts.snapshots, take } })
      return { server: raft, raft, write: () => raft.propose(command), count: () => lengthIn(store$.value) }
    }
    expect([run(byHand), run(kinds.keyValue)]).toMatchObject([4, 6].map((count) => ({ stopped: null, count })))
  })

  it.each([
    ['store', undefined, null],
    ['store', utf8, { _tag: 'WrongIdentity' }],
    ['keyValue', utf8, { _tag: 'WrongIdentity' }],
  ] as const)('a server without a state machine reads the log of a %s server only as bytes (%#)', (first, codec, stopped) => {
    const run = oneStorage(hasSnapshots)
    run(kinds[first])
    const reader: Open = (parts) => {
      const raft: any = createRaft({ ...parts, codec, stateMachineVersion: first === 'store' ? 1 : 8, snapshots: {} })
      return { server: raft, raft, write: () => null, count: () => null }
    }
    expect(run(reader)).toMatchObject({ stopped })
  })

  it.each([{ _tag: 'Register' }, { _tag: 'Begin' }, { _tag: 'Begin', version: 1 }])(
    'the command %j of a user is not a store’s',
    (command) => {
      const run = oneStorage(hasSnapshots)
      const tagged: Open = (parts) => counting(parts, command)
      expect([run(tagged), run(tagged)]).toMatchObject([2, 4].map((count) => ({ stopped: null, count })))
    },
  )
})

it.each([
  ['scan', annotate(Kind.State, new Uint8Array(0), json().encode({ state: 5, seeds: [[]] })), 7],
  ['plain', json().encode(1), 4],
] as const)('a %s server that a former release has run on the remains of a store keeps its data', (kind, own, count) => {
  const begin = json().encode({ _tag: 'Begin', version: 1, initial: {} })
  const run = oneStorage(false, [begin, own])
  expect(run(kinds[kind])).toMatchObject({ stopped: null, count })
})

it('the signature of the key/value store is its first command', () => {
  const command = { _tag: 'BeginHistory', id: historyId('f'.repeat(16)), anew: false } as const
  expect(encodeRequest({ caller: anonymous, command })).toEqual(beginHistory)
})

it.each([
  ['a scan', annotate(Kind.Failed, utf8.encode('1'))],
  ['another state machine', utf8.encode('{"add":1}')],
  ['a later release', utf8.encode('{"_tag":"Future"}')],
])('a store says that %s has written an entry that it cannot decode', (writer, entry) => {
  expect(undecodable(7, entry).message).toContain(`written by ${writer}`)
})
