import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { BehaviorSubject, filter } from 'rxjs'
import { type Codec, json, scanMachine, utf8 } from 'rxraft'
import { decline } from 'rxraft/store'
import { z } from 'zod'
import { besideIn } from '../../../src/raft/beside/messages.js'
import type { Condition } from '../../../src/raft/conditions.js'
import { Conditions } from '../../../streams/raft/server/conditions.js'
import { now } from '../server/cluster.js'
import { asReplica, type Create, scanCluster, thisRelease } from './cluster.js'

type Users = Record<string, Record<string, unknown>>

/** A command is the users to store. `convert` renames a field of each user. */
const release = (codec: unknown, newFields = {}) => {
  const reducer = ({ users }: { users: Users }, command: Users | 'convert') => {
    if (command !== 'convert') Object.assign(users, command)
    else for (const [name, { phone, ...rest }] of Object.entries(users)) users[name] = { ...rest, tel: phone }
  }
  return { stateMachine: scanMachine(reducer, { users: {}, ...newFields }, { codec: codec as Codec<{ users: Users }> }) }
}
const withZod = (user: z.ZodType, newFields = {}) => release(json(z.looseObject({ users: z.record(z.string(), user) })), newFields)
const withIoTs = (user: t.Mixed) => release(t.type({ users: t.record(t.string, user) }))
const wide = release(json())
const narrow = withIoTs(t.strict({ plan: t.string }))
const ann = { plan: 'gold', phone: '555' }
const bob = { plan: 'free' }

const clusterWithAnn = () => {
  const cluster = scanCluster()
  cluster.deploy(wide)
  cluster.send(0, [{ ann }])
  return { ...cluster, term: () => now(cluster.servers[0]!.state$)!.currentTerm }
}

/** Stands in for 0.6.0, which does not answer the poll of its leader. */
const mute: Create = ({ network, ...options }) =>
  thisRelease({
    ...options,
    network: (message$, user) => network(message$.pipe(filter((one) => besideIn(one)?._tag !== 'Loss')), user),
  })

describe('a codec that would erase stored fields', () => {
  it('erases them without an election if all voters have it, and names them', () => {
    const { deploy, send, warnings, term } = clusterWithAnn()
    deploy(narrow)
    const before = term()
    expect(send(1, [{ bob }])).toMatchObject([{ _tag: 'Applied' }])
    expect(term()).toBe(before)
    expect(warnings.filter((line) => line.includes('erases'))).toEqual([expect.stringContaining('(users.*.phone)')])
  })

  it('is a condition of each such replica, until the fields are gone', () => {
    const { start, run, send } = clusterWithAnn()
    const all = [new Conditions(), new Conditions(), new Conditions()]
    all.forEach((conditions, i) => start(i, narrow, asReplica(conditions)))
    run(3_000)
    expect(all.map((conditions) => conditions.has('ErasingCodec'))).toEqual([true, true, true])
    send(0, [{ bob }], 5_000)
    expect(all.flatMap((conditions) => conditions.all)).toEqual([])
  })

  it('does not wait for ever for voters that do not answer', () => {
    const { deploy, send, run, values } = clusterWithAnn()
    deploy(narrow, mute)
    run(30_000)
    expect(send(0, [{ bob }])).toMatchObject([{ _tag: 'Applied' }])
    expect(values()[2]).toEqual({ users: { ann: { plan: 'gold' }, bob } })
  })

  it('holds commands only for a limited time if the better voter cannot take over', () => {
    const { start, run, servers, leader } = clusterWithAnn()
    const conditions = new Conditions()
    conditions.follow(new BehaviorSubject({ _tag: 'DiskFull', message: '' } as const))
    start(0, narrow, asReplica())
    start(1, narrow, asReplica())
    start(2, wide, asReplica(conditions))
    run(5_000)
    expect(leader()).not.toBe(servers[2])
    const proposal = leader()!.propose({ bob })
    run(15_000)
    expect(now(proposal)).toBeUndefined()
    run(2_000)
    expect(now(proposal)).toMatchObject({ _tag: 'Applied' })
  })

  it.each([0, 700])('holds commands only for a limited time beside voters that refuse the state in %d ms', (ms) => {
    const { start, send, run, block, warnings } = clusterWithAnn()
    send(0, [{ eve: { plan: 'x'.repeat(150_000) } }])
    for (const i of [1, 2]) {
      const encode = (state: { users: Users }) => {
        if (state.users['ann'] === undefined) return json().encode(state)
        block(i, ms)
        throw new Error('The key is not available.')
      }
      start(i, release({ ...json(), encode }), asReplica())
    }
    start(0, narrow, asReplica())
    run(20_000)
    const second = Array.from({ length: 40 }).findIndex(() => send(0, [{ bob }], 1_000)[0]?._tag === 'Applied')
    expect(second).toBeGreaterThanOrEqual(15)
    expect(warnings).toContainEqual(expect.stringContaining('The leader erases'))
  })

  it('lets a command convert a field that only `encode` strips', () => {
    const { deploy, send, values } = clusterWithAnn()
    deploy(withZod(z.object({ plan: z.string(), tel: z.string().optional() })))
    send(0, ['convert'])
    expect(values()[1]).toEqual({ users: { ann: { plan: 'gold', tel: '555' } } })
  })

  it('hands over if it would shorten a tuple', () => {
    const { deploy, send, run, values } = clusterWithAnn()
    send(0, [{ ann: { place: [1, 2, 3] } }])
    deploy((i) => (i === 2 ? wide : withIoTs(t.partial({ place: t.tuple([t.number, t.number]) }))))
    run(3_000)
    send(0, [{ bob }])
    expect(values()[2]).toEqual({ users: { ann: { place: [1, 2, 3] }, bob } })
  })

  it('does not name an address that is a key inside a row', () => {
    const { deploy, send, warnings } = clusterWithAnn()
    send(0, [{ ann: { contacts: { 'eve@example.com': 1 } } }])
    deploy(withIoTs(t.type({ contacts: t.strict({}) })))
    expect(warnings).toEqual(Array(3).fill(expect.stringContaining('(users.*.*.*)')))
  })

  it('is not suspected if `decode` renames a field', () => {
    const { deploy, send, warnings } = clusterWithAnn()
    const decode = (data: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(data).replace('phone', 'tel'))
    deploy(release({ ...json(), decode }))
    expect([send(0, [{ bob }]), warnings]).toMatchObject([[{ _tag: 'Applied' }], []])
  })
})

describe.each([
  ['throws', z.literal('free')],
  ['changes a value', z.literal('free').catch('free')],
])('a codec whose `encode` %s', (_, plan) => {
  const refusing = withZod(z.looseObject({ plan }), { isNew: true })

  it('hands over', () => {
    const { deploy, send, run, leader, values } = clusterWithAnn()
    deploy((i) => (i === 2 ? wide : refusing))
    run(3_000)
    send(0, [{ bob }])
    expect([leader()?.id, values()[2]]).toEqual(['n3', { users: { ann, bob } }])
  })

  it('runs a command that mends the state if no voter is better', () => {
    const { deploy, send, values, warnings } = clusterWithAnn()
    deploy(refusing)
    expect(values()[1]).toMatchObject({ users: { ann } })
    expect(send(1, [{ bob }, { ann: bob }, { bob }]).map((end) => end?._tag)).toEqual(['Threw', 'Applied', 'Applied'])
    expect(warnings.filter((line) => line.includes('erased now'))).toEqual([expect.stringMatching(/^n1: .* had refused/)])
  })
})

describe.each([10, 150_000])('an `encode` that throws only for a while, with a state of %d bytes', (bytes) => {
  const withLostKey = () => {
    const cluster = scanCluster()
    const plain = json()
    const key = { isLost: false }
    const encode = (state: unknown) => {
      if (key.isLost) throw new Error('The key is not available.')
      return plain.encode(state)
    }
    cluster.deploy(wide)
    cluster.send(0, [{ ann, eve: { plan: 'x'.repeat(bytes) } }])
    return { ...cluster, key, keyed: release({ ...plain, encode }) }
  }

  it.each(['openRaft', 'createRaft'])('keeps an erasing leader from writing once it works again, with %s', (kind) => {
    const { start, run, send, values, key, keyed } = withLostKey()
    const create = () => (kind === 'openRaft' ? asReplica() : thisRelease)
    start(2, keyed, create())
    key.isLost = true
    for (const i of [1, 0]) {
      start(i, narrow, create())
      run(3_000)
    }
    key.isLost = false
    run(5_000)
    expect(send(0, [{ bob }], 2_000)).toMatchObject([{ _tag: 'Applied' }])
    expect(values()[2]).toMatchObject({ users: { ann, bob } })
  })

  it('leaves no condition at the leader or a follower, without a command', () => {
    const { start, run, key, keyed } = withLostKey()
    const all = [new Conditions(), new Conditions(), new Conditions()]
    all.forEach((conditions, i) => start(i, keyed, asReplica(conditions)))
    key.isLost = true
    run(3_000)
    expect(all.map((conditions) => conditions.has('RefusingCodec'))).toEqual([true, true, true])
    key.isLost = false
    run(5_000)
    expect(all.flatMap((conditions) => conditions.all)).toEqual([])
  })
})

describe.each([
  ['openRaft', () => asReplica()],
  ['createRaft', () => thisRelease],
])('an `encode` that begins to throw at the leader, with %s', (_, create) => {
  it.each([
    ['the seed', []],
    ['a small state', [{ ann }]],
    ['a large state', [{ ann, eve: { plan: 'x'.repeat(150_000) } }]],
  ])('fails one command on %s, and hands over', (_state, commands) => {
    const { start, run, send, leader } = scanCluster()
    const plain = json()
    let hasKey = true
    const encode = (state: unknown) => {
      if (!hasKey) throw new Error('The key is not available.')
      return plain.encode(state)
    }
    for (const i of [0, 1, 2]) start(i, i === 0 ? release({ ...plain, encode }) : release(plain), create())
    run(3_000)
    send(0, commands)
    expect(leader()?.id).toBe('n1')
    hasKey = false
    expect([...send(0, [{ bob }], 1_000), ...send(1, [{ bob }])]).toMatchObject([{ _tag: 'Threw' }, { _tag: 'Applied' }])
    expect(leader()?.id).not.toBe('n1')
  })

  it.each([false, true])('keeps the lead if the other voters would erase its fields, and gets it back after a transfer: %p', (isMoved) => {
    const { start, run, send, leader, values } = scanCluster()
    const plain = json()
    let hasKey = true
    const encode = (state: unknown) => {
      if (!hasKey) throw new Error('The key is not available.')
      return plain.encode(state)
    }
    for (const i of [0, 1, 2]) start(i, i === 0 ? release({ ...plain, encode }) : narrow, create())
    run(3_000)
    send(0, [{ ann }])
    hasKey = false
    for (let second = 0; second < 40; second++) {
      if (isMoved && second === 2) leader()!.transferLeadership('n2')
      send(1, [{ bob }], 1_000)
    }
    hasKey = true
    expect([send(1, [{ bob }], 5_000), leader()?.id, values()[0]]).toMatchObject([[{ _tag: 'Applied' }], 'n1', { users: { ann, bob } }])
  })
})

it('a slow refusal of a large state is not repeated while that state stays', () => {
  const { start, send, run, block, term } = clusterWithAnn()
  const plain = json()
  let refusals = 0
  send(0, [{ eve: { plan: 'x'.repeat(150_000) } }])
  for (const i of [0, 1, 2]) {
    const encode = (state: { users: Users }) => {
      if (state.users['eve'] === undefined) return plain.encode(state)
      refusals++
      block(i, 700)
      throw new Error('The plan is too long.')
    }
    start(i, release({ ...plain, encode }), asReplica())
  }
  run(20_000)
  const before = { refusals, term: term() }
  run(60_000)
  expect(refusals).toBeGreaterThanOrEqual(3)
  expect({ refusals, term: term() }).toEqual(before)
})

describe('a slow refusal of a large state, beside an erasing codec', () => {
  const withSlowKey = () => {
    const cluster = clusterWithAnn()
    const key = { isLost: true, refusals: 0 }
    const needingKey = (i: number, codec: Codec<{ users: Users }>) => {
      const encode = (state: { users: Users }) => {
        if (!key.isLost || state.users['ann'] === undefined) return codec.encode(state)
        key.refusals++
        cluster.block(i, 150)
        throw new Error('The key is not available.')
      }
      return release({ ...codec, encode })
    }
    cluster.send(0, [{ eve: { plan: 'x'.repeat(150_000) } }])
    return { ...cluster, key, needingKey }
  }

  /** n1 and n2 are strict and refuse the state. n3 keeps all fields, but its disk is full. */
  const withFullKeeper = () => {
    const cluster = withSlowKey()
    const strict = json(t.type({ users: t.record(t.string, t.strict({ plan: t.string })) })) as unknown as Codec<{ users: Users }>
    const disk$ = new BehaviorSubject<Condition | null>({ _tag: 'DiskFull', message: '' })
    const conditions = new Conditions()
    conditions.follow(disk$)
    for (const i of [0, 1]) cluster.start(i, cluster.needingKey(i, strict), asReplica())
    cluster.start(2, wide, asReplica(conditions))
    cluster.run(10_000)
    return { ...cluster, disk$ }
  }

  it('is repeated once in 40 heartbeats while the leader holds commands', () => {
    const { leader, run, key } = withFullKeeper()
    key.refusals = 0
    const proposal = leader()!.propose({ bob })
    run(10_000)
    expect([now(proposal), key.refusals]).toEqual([undefined, 2 * Math.ceil(100 / 40)])
  })

  it('does not use up the time for which an erasing leader waits', () => {
    const { leader, run, send, values, key, disk$ } = withFullKeeper()
    key.isLost = false
    leader()!.propose({ bob })
    run(20_000)
    disk$.next(null)
    run(10_000)
    expect(send(2, [{ bob }], 1_000)).toMatchObject([{ _tag: 'Applied' }])
    expect(values()[2]).toMatchObject({ users: { ann, bob } })
  })

  it('is repeated only while an erasing leader asks', () => {
    const { start, run, key, needingKey } = withSlowKey()
    start(2, needingKey(2, json()), asReplica())
    for (const i of [0, 1]) start(i, narrow, asReplica())
    run(20_000)
    expect(key.refusals).toBeGreaterThanOrEqual(3)
    for (const i of [0, 1]) start(i, wide, asReplica())
    run(10_000)
    key.refusals = 0
    run(30_000)
    expect(key.refusals).toBe(0)
  })
})

it('a slow refusal of a small state ends without a command, once `encode` works again', () => {
  const { start, run, block } = clusterWithAnn()
  const plain = json()
  const conditions = new Conditions()
  let isKeyLost = false
  const encode = (state: unknown) => {
    if (!isKeyLost) return plain.encode(state)
    block(2, 200)
    throw new Error('The key is not available.')
  }
  start(2, release({ ...plain, encode }), asReplica(conditions))
  isKeyLost = true
  run(10_000)
  expect(conditions.has('RefusingCodec')).toBe(true)
  isKeyLost = false
  run(5_000)
  expect(conditions.all).toEqual([])
})

describe('a follower that no leader asks about its codec', () => {
  const refusing = withZod(z.looseObject({ plan: z.literal('free') }))
  /** The leader n1 keeps its wide codec, and n3 restarts with `options`. */
  const withFollower = (options: object, create?: Create) => {
    const cluster = clusterWithAnn()
    const conditions = new Conditions()
    cluster.start(2, options, create ?? asReplica(conditions))
    return { ...cluster, tags: () => conditions.all.map(({ _tag }) => _tag) }
  }

  it.each([
    ['RefusingCodec', refusing],
    ['ErasingCodec', narrow],
  ])('notices %s by itself, until the state fits', (tag, options) => {
    const { run, send, tags, leader } = withFollower(options)
    run(8_100)
    expect([leader()?.id, tags()]).toEqual(['n1', [tag]])
    send(0, [{ ann: bob }], 4_100)
    expect(tags()).toEqual([])
  })

  it('notices a later state that does not fit, while commands go on', () => {
    const { run, send, tags } = withFollower(withZod(z.looseObject({ plan: z.enum(['free', 'gold']) })))
    run(20_000)
    expect(tags()).toEqual([])
    send(0, [{ eve: { plan: 'silver' } }])
    for (let n = 0; n < 250; n++) send(0, [{ bob: { ...bob, n } }], 20)
    expect(tags()).toEqual(['RefusingCodec'])
  })

  it('encodes a state that does not change only once', () => {
    const plain = json()
    let encodings = 0
    const { run } = withFollower(release({ ...plain, encode: (state: unknown) => (encodings++, plain.encode(state)) }))
    run(3_000)
    encodings = 0
    run(60_000)
    expect(encodings).toBe(1)
  })

  it('does not judge an outdated state while it hears no leader', () => {
    const { run, network, tags } = withFollower(narrow)
    run(1_000)
    for (const other of ['n1', 'n2']) network.cut('n3', other)
    run(30_000)
    expect(tags()).toEqual([])
  })

  it('does not judge the states that a slow replay passes', () => {
    const { start, send, run, block, warnings, values } = clusterWithAnn()
    for (let n = 0; n < 300; n++) send(0, [{ bob: { plan: String(n) } }], 20)
    send(0, [{ ann: bob, bob }])
    const plain = json(z.object({ users: z.record(z.string(), z.object({ plan: z.string() })) }))
    start(2, release({ ...plain, decode: (data: Uint8Array) => (block(2, 50), plain.decode(data)) }), asReplica())
    run(10_000)
    expect(values()[2]).toMatchObject({ users: { ann } })
    run(30_000)
    expect([values()[2], warnings]).toEqual([{ users: { ann: bob, bob } }, []])
  })

  it('does not judge the states that it passes while it catches up', () => {
    const { deploy, start, send, run, network, servers, warnings, values } = scanCluster()
    deploy({ ...wide, maxEntriesPerMessage: 1, maxInflightMessages: 2 })
    send(0, [{ ann }])
    servers[2]!.kill()
    for (let n = 0; n < 400; n++) send(0, [{ bob: { plan: String(n) } }], 20)
    send(0, [{ ann: bob, bob }])
    network.slow('n1', 'n3', 80)
    start(2, narrow, asReplica())
    run(9_000)
    expect(values()[2]).not.toMatchObject({ users: { bob } })
    run(60_000)
    expect([values()[2], warnings]).toEqual([{ users: { ann: bob, bob } }, []])
  })

  it.each([{}, { isNew: true }])('recovers if its `encode` throws only for a while, beside a seed with %j', (newFields) => {
    const plain = json()
    let hasKey = true
    const encode = (state: unknown) => {
      if (!hasKey) throw new Error('The key is not available.')
      return plain.encode(state)
    }
    const { deploy, start, send, run } = scanCluster()
    const conditions = new Conditions()
    deploy(release(plain, newFields))
    start(2, release({ ...plain, encode }), asReplica(conditions))
    send(0, [{ ann }], 1_000)
    hasKey = false
    run(8_000)
    expect(conditions.has('RefusingCodec')).toBe(true)
    hasKey = true
    run(4_000)
    expect(conditions.all).toEqual([])
  })

  it('does not encode a state of over 128 KiB, which could block it for too long', () => {
    const { deploy, start, send, run } = scanCluster()
    const conditions = new Conditions()
    deploy(wide)
    for (const name of ['ann', 'bob', 'eve']) send(0, [{ [name]: { plan: 'x'.repeat(50_000) } }])
    start(2, refusing, asReplica(conditions))
    run(20_000)
    expect(conditions.all).toEqual([])
    send(0, [{ eve: bob }], 8_000)
    expect(conditions.has('RefusingCodec')).toBe(true)
  })

  it('does not encode a state that has grown beyond 128 KiB, even to end its condition', () => {
    const { run, send, tags } = withFollower(refusing)
    run(8_100)
    expect(tags()).toEqual(['RefusingCodec'])
    send(0, [{ eve: { plan: 'x'.repeat(150_000) } }], 10_000)
    expect(tags()).toEqual([])
  })

  it('may have a narrower codec as a learner', () => {
    const { run, leader, tags } = withFollower(narrow)
    const change = leader()!.changeMembership({ demote: ['n3'] })
    run(30_000)
    expect([now(change)?._tag, tags()]).toEqual(['Committed', []])
  })

  it('does not check with `createRaft`, which reports no conditions', () => {
    const { run, warnings } = withFollower(narrow, thisRelease)
    run(30_000)
    expect(warnings).toEqual([])
  })
})

it('the next command stores one run of the defaults of a schema', () => {
  const { deploy, send, values } = clusterWithAnn()
  let serial = 0
  deploy(withZod(z.looseObject({ id: z.number().default(() => ++serial) })))
  send(0, [{}])
  expect(values()[0]).toEqual({ users: { ann: { ...ann, id: expect.any(Number) } } })
  expect(values()[1]).toEqual(values()[0])
})

it.each([2, 1_000])('a deleted field does not stop a shorter binary codec, with a snapshot every %d entries', (everyEntries) => {
  const { deploy, send, warnings } = scanCluster()
  const padded = (bytes: number, seed: { legacy?: number }) => {
    const { encode, decode } = json<typeof seed>()
    const codec: Codec<typeof seed> = {
      encode: (state) => Uint8Array.of(...new Uint8Array(bytes), ...encode(state)),
      decode: (data) => decode(data.filter((byte) => byte > 0)),
    }
    return { stateMachine: scanMachine((state) => void delete state.legacy, seed, { codec }), snapshots: { everyEntries } }
  }
  deploy(padded(9, { legacy: 1 }))
  send(0, [1, 2])
  deploy(padded(1, {}))
  expect([send(0, [3]), warnings]).toMatchObject([[{ _tag: 'Applied' }], [expect.stringContaining('fewer bytes')]])
})

describe('without leaderNoop, with fields that only an uncommitted entry has', () => {
  it.each([
    ['no voter', narrow, { plan: 'gold' }],
    ['one voter', wide, ann],
  ])('writes go on if %s keeps the fields', (_, third, expected) => {
    const { deploy, send, values } = scanCluster({ delayMs: { min: 5, max: 5 } })
    deploy(wide)
    expect(send(0, [{ ann }], 9)).toMatchObject([{ _tag: 'Appended' }])
    deploy((i) => ({ ...(i === 2 ? third : narrow), leaderNoop: false }))
    for (let attempt = 0; attempt < 3; attempt++) send(0, [{ bob }], 2_000)
    expect(values()[2]).toEqual({ users: { ann: expected, bob } })
  })
})

it.each([
  ['Declined', () => decline('has a phone')],
  [
    'Threw',
    (): never => {
      throw new Error('has a phone')
    },
  ],
])('a command that ends as %s is not tried again without the fields that `encode` strips', (_tag, refuse) => {
  const { deploy, send, values } = clusterWithAnn()
  const codec = json(z.object({ users: z.record(z.string(), z.object({ plan: z.string() })) })) as unknown as Codec<{ users: Users }>
  const reducer = ({ users }: { users: Users }) => ('phone' in users['ann']! ? refuse() : undefined)
  deploy({ stateMachine: scanMachine(reducer, { users: {} }, { codec }) })
  expect([send(0, [null]), values()[1]]).toMatchObject([[{ _tag }], { users: { ann } }])
})

describe('the codec for commands at the leader', () => {
  const warningsWith = (older: unknown, newer: unknown) => {
    const { deploy, send, warnings } = scanCluster()
    deploy((i) => ({ ...wide, codec: i === 0 ? older : newer }))
    expect(send(1, [{ ann }, { ann }])).toMatchObject([{ _tag: 'Applied' }, { _tag: 'Applied' }])
    return warnings
  }

  it('warns once if it strips a field of a newer release', () => {
    const strict = json(t.record(t.string, t.strict({ plan: t.string })))
    expect(warningsWith(strict, json())).toEqual([expect.stringMatching(/^n1: .* from a command \(\*\.phone\)/)])
  })

  it('runs a command that is too deep for that check', () => {
    const { deploy, send } = scanCluster()
    const codec = { encode: utf8.encode, decode: (bytes: Uint8Array): unknown => JSON.parse(utf8.decode(bytes)) }
    deploy({ stateMachine: scanMachine((count: number) => count + 1, 0), codec })
    expect(send(0, [`${'['.repeat(20_000)} ${']'.repeat(20_000)}`])).toMatchObject([{ _tag: 'Applied', result: 1 }])
  })

  it('does not warn of a field of its own encoding', () => {
    const { encode, decode } = json<Record<string, unknown>>()
    const numbered = {
      encode: (users: Users) => encode({ ...users, format: 1 }),
      decode: (bytes: Uint8Array) => ({ ann: decode(bytes)['ann'] }),
    }
    expect(warningsWith(numbered, numbered)).toEqual([])
  })
})
