import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import type { Draft } from 'immer'
import * as t from 'io-ts'
import { z } from 'zod'
import { type Codec, createRaft, json, leaderAmong, ReducerError, type ScanMachine, scanMachine } from '../../streams/index.js'
import { cluster, now, seen } from '../server/cluster.js'
import { snapshotsOf } from '../given.js'

type Accounts = Record<string, number>
const ledger = scanMachine((accounts: Accounts, { to, cents }: { to: string; cents: number }) => {
  accounts[to] = (accounts[to] ?? 0) + cents
  if (accounts[to] < 0) throw new RangeError(`${to} is overdrawn`)
}, {})
const sum = scanMachine((total, n: number) => total + n, 0)

let warnings: string[] = []
beforeEach(() => {
  warnings = []
  jest.spyOn(console, 'warn').mockImplementation((text: string) => warnings.push(text))
})
afterEach(() => void jest.restoreAllMocks())

const started = <C, S, R>(stateMachine: ScanMachine<C, S, R>, snapshots: { everyEntries?: number } = { everyEntries: 10 }) => {
  const { scheduler, network, disks, run } = cluster()
  const wall = { ms: 0 }
  Object.assign(scheduler, { wallNow: () => wall.ms })
  const start = (id: string) => {
    const parts = { id, network: network.join(id), storage: disks.get(id)!, scheduler, random: () => 0 }
    const server = createRaft({ ...parts, electionPriority: id === 'n1' ? 100 : 0, codec: json<C>(), stateMachine, snapshots })
    server.start()
    return server
  }
  const servers = [start('n1'), start('n2'), start('n3')] as const
  run(1_000)
  return { servers, leader: now(leaderAmong(servers))!, start, network, run, wall }
}

describe('a server with a scanMachine', () => {
  it('has the state of the others after a snapshot of the leader, and after a restart', () => {
    const { servers, leader, start, network, run } = started(sum)
    network.isolate('n3')
    for (let i = 0; i < 25; i++) {
      leader.propose(1)
      run(20)
    }
    const restores = seen(snapshotsOf(servers[2]))
    network.heal()
    servers[1].kill()
    const restarted = start('n2')
    run(3_000)
    expect([leader, restarted, servers[2]].map(({ value$ }) => now(value$))).toEqual([25, 25, 25])
    expect(restores).toHaveLength(1)
    expect(warnings).toEqual([])
  })

  it('emits each new state, frozen, and completes when it stops', () => {
    const { leader, run } = started(ledger)
    const values = seen(leader.value$)
    for (const cents of [1, 0, 2]) leader.propose({ to: 'राहुल', cents })
    run(100)
    leader.kill()
    expect(values).toEqual([{}, { राहुल: 1 }, { राहुल: 3 }, '|'])
    expect(values.every((value) => Object.isFrozen(value))).toBe(true)
  })

  it('reads an acknowledged command at a follower that has not applied it yet', async () => {
    const { servers, leader, network, run } = started(sum)
    network.isolate('n3')
    leader.propose(7)
    run(50)
    network.heal()
    const reads = [servers[2].readValue({ consistency: 'stale' }).result(), servers[2].readValue().result()]
    run(500)
    expect(await Promise.all(reads)).toEqual([0, 7])
  })

  it('gives the error of a reducer to its proposer, logs it once, and goes on unchanged', async () => {
    const { leader, run } = started(ledger)
    const proposals = [5, -9, -9, 1].map((cents) => leader.propose({ to: 'ann', cents }))
    run(100)
    expect(seen(proposals[1]!, ({ _tag }) => _tag)).toEqual(['Appended', 'Committed', 'Threw', '|'])
    await expect(proposals[1]!.result()).rejects.toThrow(ReducerError)
    await expect(proposals[1]!.result()).rejects.toMatchObject({ cause: new RangeError('ann is overdrawn'), mayBeApplied: false })
    expect(await proposals[3]!.result()).toEqual({ ann: 6 })
    expect(warnings.filter((text) => text.includes('The reducer threw'))).toEqual([
      expect.stringContaining('RangeError: ann is overdrawn, at'),
    ])
  })

  it('logs each kind of refused state, also after many of one kind, and no error again at a replay', () => {
    const tenants = scanMachine(
      (state: { limits: Record<string, unknown>; since?: unknown }, name: string) => {
        if (name === 'pause') state.since = new Date(0)
        else state.limits[name] = NaN
      },
      { limits: {} },
    )
    const { servers, leader, start, run } = started(tenants, { everyEntries: 10_000 })
    const names = Array.from({ length: 300 }, (_, i) => String.fromCharCode(0x4e00 + i))
    for (const name of [...names, 'pause']) leader.propose(name).catch(String)
    run(1_000)
    expect(warnings.map((text) => /state\.\w+/.exec(text)?.[0])).toEqual([...Array<string>(4).fill('state.limits'), 'state.since'])
    warnings = []
    for (const server of servers) server.kill()
    for (const { id } of servers) start(id)
    run(3_000)
    expect(warnings).toEqual([])
  })

  it('answers with what `result` selects', async () => {
    const queue = scanMachine((jobs: string[], _: 'take') => jobs.slice(1), ['a', 'b'], { result: (_, __, previous) => previous[0] })
    const { leader, run } = started(queue)
    const result: Promise<string | undefined> = leader.propose('take').result()
    run(100)
    expect(await result).toBe('a')
  })

  it('gives a slow codec short turns, and takes a snapshot before a replay takes long', () => {
    const { encode, decode } = json<number>()
    const codec: Codec<number> = { encode, decode: (data) => (decode(data) > 0 && (wall.ms += 1_000), decode(data)) }
    const { leader, run, wall } = started(
      scanMachine((count: number) => count + 1, 0, { codec }),
      {},
    )
    const applied = seen(leader.state$, ({ lastApplied }) => lastApplied)
    for (let i = 0; i < 6; i++) leader.propose(1_000)
    run(100)
    expect([...new Set(applied)]).toEqual([1, 2, 3, 4, 5, 6, 7])
    run(60_000) // The snapshot waits.
    expect(now(leader.state$)!.log.base.index).toBeGreaterThanOrEqual(6)
  })

  it('takes the types of its commands from the reducer, or from a schema', () => {
    const { network, disks } = cluster()
    const parts = { id: 'n1', network: network.join('n1'), storage: disks.get('n1')!, stateMachine: sum }
    // @ts-expect-error The reducer takes numbers.
    createRaft({ ...parts, codec: json() })
      .propose('1')
      .receive()
    // @ts-expect-error The same with the default codec.
    createRaft(parts).propose('1').receive()
    const parsing = createRaft({ ...parts, codec: json(z.string().regex(/^\d+$/).transform(Number)) })
    expect(() => parsing.propose('one')).toThrow(TypeError)
  })
})

describe('the state of a scanMachine', () => {
  const holder = (codec?: Codec<{ x?: unknown }>) =>
    scanMachine((state: { x?: unknown }, x: unknown) => void (state.x = x), {}, codec && { codec })
  const cycle: unknown[] = []
  cycle.push(cycle)

  describe.each([
    ['JSON', holder()],
    ['a codec', holder(json())],
  ])('with %s', (_, machine) => {
    it.each([
      [new Map([[1, 2]])],
      [new Date(0)],
      [NaN],
      [1n],
      [() => 1],
      [[undefined]],
      [
        new (class Point {
          x = 1
        })(),
      ],
      [cycle],
    ])('refuses %p at once', (x) => expect(() => machine.reduce(machine.seed(), { x })).toThrow(/state/))

    it('is always what a snapshot gives back', async () => {
      const values = fc.array(
        fc.anything({ withNullPrototype: true, withDate: true, withSparseArray: true, key: fc.constantFrom('a', 'b', '0') }),
      )
      await fc.assert(
        fc.property(values, (commands) => {
          let state = machine.seed()
          for (const command of commands) {
            try {
              state = machine.reduce(state, command).state
            } catch (error) {
              if ((error as Error).name !== 'InvalidState') throw error
            }
            expect(state).toStrictEqual(machine.codec.decode(machine.codec.encode(state)))
          }
        }),
      )
    })

    it('refuses a write to the index -1', () => {
      expect(() => machine.reduce(machine.seed(), Object.assign([], { [-1]: 'lost' }))).toThrow('state.x')
    })

    it('inherits nothing from the field __proto__ of a command', () => {
      const user: unknown = Object.assign({}, JSON.parse('{ "__proto__": { "isAdmin": true } }'))
      expect(machine.reduce(machine.seed(), user).state).not.toHaveProperty('x.isAdmin')
    })

    it('leaves out a field that is undefined', () => {
      expect(machine.reduce(machine.seed(), [{ note: undefined }]).state).toStrictEqual({ x: [{}] })
    })
  })

  it.each(['__proto__', 'constructor'])('is all that a reducer can change which computes the key %s', (key) => {
    const machine = scanMachine(
      (users: Record<string, { isAdmin?: true }>, id: string) => void ((users[id.toLowerCase()] ??= {}).isAdmin = true),
      {},
    )
    expect(() => machine.reduce(machine.seed(), key.toUpperCase())).toThrow('wrote to a prototype')
    expect('isAdmin' in Object).toBe(false)
  })

  it('may be a Map with a codec of its own', () => {
    const pairs = json<[string, { n: number }][]>()
    const codec: Codec<Map<string, { n: number }>> = {
      encode: (map) => pairs.encode([...map]),
      decode: (data) => new Map(pairs.decode(data)),
    }
    const machine = scanMachine((map, key: string) => void map.set(key, { n: 1 }), new Map<string, { n: number }>(), { codec })
    const first = machine.reduce(machine.seed(), 'a').state
    expect(machine.reduce(first, 'b').state.get('a')).toBe(first.get('a'))
    expect(first.size).toBe(1)
  })

  it('keeps bytes from a reducer that throws, and from later commands', () => {
    const seed = { counts: [Uint8Array.of(0)], names: ['a'] }
    const codec: Codec<typeof seed> = { encode: ({ counts }) => counts[0]!, decode: (data) => ({ counts: [data.slice()], names: ['a'] }) }
    const count = ({ counts }: typeof seed, fails: boolean) => {
      counts[0]![0]!++
      if (fails) throw new Error('refused')
    }
    const machine = scanMachine(count, seed, { codec })
    const first = machine.seed()
    expect(() => machine.reduce(first, true)).toThrow('refused')
    const second = machine.reduce(first, false).state
    expect([first, second].map(({ counts }) => counts[0]![0])).toEqual([0, 1])
    expect(second.names).toBe(first.names)
  })

  it('may be an instance of a class', () => {
    const time = json<number>()
    const codec: Codec<Date> = { encode: (date) => time.encode(date.getTime()), decode: (data) => new Date(time.decode(data)) }
    const machine = scanMachine((date, ms: number) => void date.setTime(ms), new Date(0), { codec })
    const first = machine.seed()
    expect([first, machine.reduce(first, 5).state]).toEqual([new Date(0), new Date(5)])
  })

  it('fits its codec of io-ts after each command', () => {
    const codec = t.readonly(t.type({ n: t.number }))
    const seed: t.TypeOf<typeof codec> = { n: 0 }
    const machine = scanMachine((draft: Draft<typeof seed>, n: unknown) => void (draft.n = n as number), seed, { codec })
    expect(machine.reduce(seed, 1).state).toEqual({ n: 1 })
    expect(() => machine.reduce(seed, 'one')).toThrow('refuses the state')
  })
})

it.each([
  [() => scanMachine(() => undefined, { at: new Date(0) }), 'state.at is an instance of Date'],
  [() => scanMachine(() => undefined, undefined), 'state is undefined'],
  [() => scanMachine((async () => Promise.resolve()) as never, 0), 'must not be async'],
  [() => scanMachine((() => Promise.reject(new Error('late'))) as never, 0).reduce(0, 1), 'must not be async'],
  [() => scanMachine(() => undefined, 0).reduce(0, 1), 'must return the next state'],
  [() => scanMachine(() => 0, 0, { answer: 1 } as never), 'there are codec and result'],
  [() => started(sum, { take: () => [] } as never), 'leave it out'],
  [() => started(sum).leader.snapshot(1, Uint8Array.of(1)), 'taken by scanMachine'],
])('a mistake with scanMachine gets a sentence (%#)', (act, sentence) => expect(act).toThrow(sentence))
