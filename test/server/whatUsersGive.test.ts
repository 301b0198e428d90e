import { describe, expect, it } from '@jest/globals'
import { map, NEVER, of } from 'rxjs'
import { nodeId, votersOnly } from '../../streams/core.js'
import { createRaft, json, memoryNetwork, memoryStorage, type Raft, type RaftOptions } from '../../streams/index.js'
import type { StateMachine } from '../../streams/index.js'
import { labNetwork, make, memoryPersister } from '../../streams/lab.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { bytes, utf8 } from '../../streams/wire/codec.js'
import { alone, now, seen } from './cluster.js'
import { failOnUnhandledErrors } from './ends.js'
import { commandsOf, snapshotsOf } from '../given.js'

failOnUnhandledErrors()

/** A leader with options that only JavaScript can give. */
const leader = (options: object) => {
  const { lead, run, create } = alone({ server: options })
  return { server: lead() as Raft<unknown>, run, create }
}
const withBytes = { codec: undefined, stateMachine: undefined }
const lastIndexOf = (server: Raft<unknown>): number => now(server.state$)!.log.lastIndex

describe('a command', () => {
  it.each(['hello', { n: 1 }, [1, 2], 5, undefined, new ArrayBuffer(2), Uint16Array.of(300)])('without a codec is not %p', (command) => {
    const { server, run } = leader(withBytes)
    expect(() => server.propose(command)).toThrow(/must be a Uint8Array, not .*set the option codec/)
    run(100)
    expect([lastIndexOf(server), now(server.stopped$)]).toEqual([1, undefined])
  })

  it.each([JSON.stringify, () => Promise.resolve(Uint8Array.of(1)), () => undefined])(
    'is refused if its codec gives no bytes',
    (encode) => {
      const { server } = leader({ codec: { encode, decode: utf8.decode } })
      expect(() => server.propose('x')).toThrow("The codec's encode must return a Uint8Array")
    },
  )

  it('is what it was at the call, and never a Buffer', () => {
    const { server, run } = leader(withBytes)
    const applied = seen(commandsOf(server), ({ command }) => command)
    const reused = Buffer.of(1)
    server.propose(reused)
    server.propose(reused.fill(2))
    reused.fill(3)
    run(100)
    expect(applied).toStrictEqual([Uint8Array.of(1), Uint8Array.of(2)])
  })

  it('needs a codec in the types too', () => {
    const parts = () => ({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
    const stateMachine: StateMachine<string, number> = () => NEVER
    // @ts-expect-error: text needs a codec
    expect(() => void createRaft<string>(parts()).propose('x')).toThrow(TypeError) // oxlint-disable-line typescript/no-unsafe-call
    // @ts-expect-error: so does a state machine of text
    const inferred: Raft<string, number> = createRaft({ ...parts(), stateMachine })
    const wrapped = <C, R>(options: RaftOptions<C, R>): Raft<C, R> => createRaft(options)
    const servers = [inferred, wrapped({ ...parts(), codec: json<number>() }), createRaft<unknown>(parts()), createRaft<Buffer>(parts())]
    expect(servers.map(({ id }) => id)).toHaveLength(4)
  })

  it('of the lab is checked too', () => {
    const scheduler = new VirtualScheduler()
    const rf = make(labNetwork({ servers: 1, scheduler }).ends(0), 0, memoryPersister(), {}, { scheduler, codec: bytes as never })
    scheduler.runUntil(2_000)
    expect(() => rf.start('hello')).toThrow('must be a Uint8Array')
    expect(() => rf.snapshot(1, 'state' as never)).toThrow('snapshot: must be a Uint8Array')
  })
})

describe('a state machine stops its server with a sentence', () => {
  const durable = (state: object) => ({ stateMachine: { open: () => of({ applied: () => null, ...state }) } })
  it.each([
    ['`take` must emit', { snapshots: { everyEntries: 1, take: (index: number) => of({ index, data: 'state' }) } }],
    ['`take` must emit', { snapshots: { everyEntries: 1, take: () => Uint8Array.of(1) } }],
    ['`take` must emit', { snapshots: { everyEntries: 1, take: () => of(null) } }],
    ['emitted undefined without an index', { stateMachine: map(() => undefined) }],
    ['`apply` must emit an array', durable({ apply: () => of(undefined) })],
    ['`applied` must return', durable({ applied: () => 7 })],
  ])('%s', (sentence, options) => {
    const { server, run } = leader(options)
    server.propose('x')
    run(100)
    expect(now(server.stopped$)).toMatchObject({ _tag: 'StateMachineFailed', message: expect.stringContaining(sentence) })
  })
})

it('a snapshot is bytes, as they were at the call', () => {
  const { server, run, create } = leader({ snapshots: {} })
  expect(() => server.snapshot(1, 'state' as never)).toThrow('data: must be a Uint8Array')
  const state = Uint8Array.of(1)
  server.snapshot(1, state)
  state.fill(2)
  run(100)
  server.kill()
  const again = create('n1')
  const restored = seen(snapshotsOf(again), ({ data }) => [...data])
  again.start()
  run(100)
  expect(restored).toEqual([[1]])
})

it('questions and answers are bytes, and a change of members names one', () => {
  const { server } = leader({ answer: () => of('text') })
  expect(() => server.ask('n1', 'text' as never)).toThrow('question: must be a Uint8Array')
  expect(seen(server.ask('n1', Uint8Array.of(1))!)).toEqual(['|'])
  expect(() => server.changeMembership({ added: ['n2'] } as never)).toThrow('did you mean add?')
})

it.each(['n1', votersOnly([nodeId('N 1')])])('the founders of a cluster are checked: %j', (founders) => {
  expect(() => memoryStorage(founders as never)).toThrow('cluster: must be an array of names')
})
