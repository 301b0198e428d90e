import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { type Codec, json, scanMachine } from 'rxraft'
import { z } from 'zod'
import { Conditions } from '../../streams/server/life/conditions.js'
import { now } from '../server/cluster.js'
import { asReplica, scanCluster, thisRelease } from './cluster.js'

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
  /** The state as a release finds it whose codec hides nothing. */
  const stored = () => (cluster.deploy(wide), cluster.values()[1])
  return { ...cluster, stored, term: () => now(cluster.servers[0]!.state$)!.currentTerm }
}

const converting = (convert: (user: Record<string, unknown>) => object) => {
  const { encode, decode } = json<{ users: Users }>()
  const each = ({ users }: { users: Users }) => Object.fromEntries(Object.entries(users).map(([name, user]) => [name, convert(user)]))
  return release({ encode, decode: (data: Uint8Array) => ({ users: each(decode(data)) }) })
}
const threw = (text: string) => ({ _tag: 'Threw', error: { message: expect.stringContaining(text) } })

describe.each([
  ['t.strict', narrow],
  ['z.object', withZod(z.object({ plan: z.string() }))],
  ['a union', release(t.union([t.null, t.type({ users: t.record(t.string, t.strict({ plan: t.string })) })]))],
])('a stored field that %s does not know', (_, older) => {
  it('stays without an election, and no reader or result shows it', () => {
    const { deploy, send, values, warnings, term, stored } = clusterWithAnn()
    deploy(older)
    const before = term()
    const shown = { users: { ann: { plan: 'gold' }, bob } }
    const results = [...send(0, [{ bob }]), ...send(1, [{ bob }])].map((end) => end?._tag === 'Applied' && end.result)
    expect([results, values(), term(), warnings]).toStrictEqual([[shown, shown], [shown, shown, shown], before, []])
    expect(stored()).toStrictEqual({ users: { ann, bob } })
  })

  it.each([{ eve: ann }, { ann }, JSON.parse('{"eve":{"plan":"free","__proto__":{}}}')])(
    'fails a command that brings one: %j',
    (command) => {
      const { deploy, send } = clusterWithAnn()
      deploy(older)
      expect(send(0, [command])).toMatchObject([threw('the codec gives back another value')])
    },
  )
})

describe('the fields that a codec does not know', () => {
  it('stay beside a random default, which is no rename', () => {
    const { deploy, send, stored } = clusterWithAnn()
    let serial = 0
    deploy(withZod(z.object({ plan: z.string(), id: z.number().default(() => ++serial) })))
    send(0, [{}])
    expect(stored()).toEqual({ users: { ann: { ...ann, id: expect.any(Number) } } })
  })

  it('stay beside a field that `decode` renames, which goes', () => {
    const { deploy, send, stored } = clusterWithAnn()
    send(0, [{ ann: { ...ann, mail: 'a' } }])
    deploy(converting(({ plan, phone, tel = phone }) => ({ plan, tel })))
    expect(send(0, [{ bob }])).toMatchObject([{ _tag: 'Applied' }])
    expect(stored()).toEqual({ users: { ann: { plan: 'gold', tel: '555', mail: 'a' }, bob } })
  })

  it('keep their places, so that a rollback logs no unchanged row', () => {
    const { deploy, send, servers } = clusterWithAnn()
    deploy(withIoTs(t.type({})))
    send(0, [Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`u${i}`, { phone: `${i}`, plan: 'free' }]))])
    deploy(narrow)
    send(0, [{ bob }])
    const { log } = now(servers[0]!.state$)!
    expect(log.at(log.lastIndex)!.command.length).toBeLessThan(200)
  })

  it('fail a command that moves them to where the codec reads them', () => {
    const { deploy, send } = clusterWithAnn()
    const codec = t.intersection([t.type({ users: t.record(t.string, t.strict({ plan: t.string })) }), t.partial({ last: t.type({}) })])
    deploy({
      stateMachine: scanMachine((state: t.TypeOf<typeof codec>) => void (state.last = state.users['ann']!), { users: {} }, { codec }),
    })
    expect(send(0, [null])).toMatchObject([threw('moves stored fields')])
  })

  it('stay beside a `Date` that a reducer changes in place', () => {
    const { deploy, send, stored } = clusterWithAnn()
    send(0, [{ ann: { ...ann, at: 1 } }])
    const date = t.number.pipe(
      new t.Type(
        'Date',
        (value) => value instanceof Date,
        (ms: number) => t.success(new Date(ms)),
        Number,
      ),
    )
    const codec = t.type({ users: t.record(t.string, t.strict({ at: date })) })
    deploy({ stateMachine: scanMachine(({ users }: t.TypeOf<typeof codec>) => void users['ann']!.at.setTime(2), { users: {} }, { codec }) })
    send(0, [null])
    expect(stored()).toEqual({ users: { ann: { ...ann, at: 2 } } })
  })

  /** Stores a state without a codec, runs the commands of an older release, and gives their endings and that state. */
  const rolledBack = (state: object, codec: unknown, seed: object, ...commands: Array<(draft: never) => unknown>) => {
    const { deploy, send, values } = scanCluster()
    const newer = { stateMachine: scanMachine(() => state, seed) }
    deploy(newer)
    send(0, [null])
    deploy({ stateMachine: scanMachine((draft, i: number) => commands[i]!(draft as never) as never, seed, { codec: codec as never }) })
    const ends = send(0, [...commands.keys()], 5_000).map((end) => end?._tag)
    deploy(newer)
    return [ends.every((tag) => tag === 'Applied'), values()[1]]
  }
  const named = t.strict({ name: t.string })
  const through = (base: t.Mixed, decode: (stored: never) => unknown, encode: (value: never) => unknown = t.identity) =>
    base.pipe(new t.Type('Converted', t.unknown.is, (stored) => t.success(decode(stored as never)), encode as never))
  type Named = { users: object[]; promo: object; gone: Map<string, object> }

  it('go with a root that a command replaces', () => {
    expect(rolledBack({ name: 'ann', mail: 'a' }, named, { name: '' }, () => ({ name: 'eve' }))).toEqual([true, { name: 'eve' }])
  })

  it('merge in a spread', () => {
    const codec = t.type({ users: t.array(named), promo: t.strict({}) })
    const merge = (draft: Named) => void (draft.users[0] = { ...draft.users[0], ...draft.promo })
    const [, state] = rolledBack({ users: [{ name: 'ann', phone: '5' }], promo: { until: 1 } }, codec, { users: [], promo: {} }, merge)
    expect(state).toMatchObject({ users: [{ phone: '5', until: 1 }] })
  })

  it('do not return after a command has replaced them', () => {
    const codec = json(z.object({ role: z.literal('guest').optional().catch(undefined) }))
    const commands = [(draft: { role?: string }) => void (draft.role = 'guest'), (draft: { role?: string }) => void delete draft.role]
    expect(rolledBack({ role: 'admin' }, codec, {}, ...commands)).toEqual([true, {}])
  })

  it('stay where their name is converted only in other objects', () => {
    const user = through(t.UnknownRecord, ({ name, fullName = name }: Record<string, string>) => ({ fullName }))
    const codec = t.type({ users: t.array(user), teams: t.array(through(t.UnknownRecord, () => ({ size: 0 }))) })
    const after = rolledBack({ users: [{ name: 'ann' }], teams: [{ name: 'red' }] }, codec, { users: [], teams: [] }, () => undefined)
    expect(after).toEqual([true, { users: [{ fullName: 'ann' }], teams: [{ name: 'red', size: 0 }] }])
  })

  const reversed = (rows: object[]) => [...rows].reverse()
  const annAlone = { users: [{ name: 'ann', phone: '5' }] }
  it.each<[string, object, unknown, (draft: Named) => unknown]>([
    [
      'a list that is stored reversed',
      annAlone,
      t.type({ users: through(t.array(named), reversed, reversed) }),
      ({ users }) => void users.push({ name: 'bob' }),
    ],
    [
      'a list that `decode` extends',
      annAlone,
      t.type({ users: through(t.array(named), (rows: object[]) => (rows.length === 1 ? [...rows, { name: 'root' }] : rows)) }),
      () => undefined,
    ],
    [
      'a value that falls back to null',
      { users: [{ iban: 'x' }] },
      t.type({ users: t.array(through(t.unknown, () => null)) }),
      () => undefined,
    ],
    [
      'a record that drops a row',
      { users: [{ a: 1, b: 'new' }] },
      json(z.object({ users: z.array(z.record(z.string(), z.number().optional().catch(undefined))) })),
      ({ users }) => void Object.assign(users[0]!, { c: 1 }),
    ],
    [
      'a move into a Map',
      annAlone,
      t.intersection([
        t.type({ users: t.array(named) }),
        t.partial({
          gone: through(
            t.unknown,
            (pairs?: []) => pairs && new Map(pairs),
            (map?: Named['gone']) => map && [...map],
          ),
        }),
      ]),
      (draft) => void (draft.gone = new Map([['ann', { ...draft.users.pop() }]])),
    ],
  ])('are lost by no command, beside %s', (_, state, codec, command) => {
    expect(rolledBack(state, codec, { users: [] }, command)).toEqual([false, state])
  })

  it('are hidden from readers beside a value that zod refuses', () => {
    const { deploy, values } = clusterWithAnn()
    deploy(withZod(z.object({ plan: z.literal('free') })))
    expect(values()[1]).toEqual({ users: { ann: { plan: 'gold' } } })
  })

  it('are hidden from readers inside a union', () => {
    const { deploy, values } = clusterWithAnn()
    deploy(withZod(z.union([z.null(), z.object({ plan: z.string() })])))
    expect(values()[1]).toEqual({ users: { ann: { plan: 'gold' } } })
  })

  it('stay if only an uncommitted entry has them, without leaderNoop', () => {
    const { deploy, run, send, values } = scanCluster({ delayMs: { min: 5, max: 5 } })
    deploy(wide)
    expect(send(0, [{ ann }], 9)).toMatchObject([{ _tag: 'Appended' }])
    deploy((i) => ({ ...(i === 2 ? wide : narrow), leaderNoop: false }))
    run(600) // The transfer to n1 waits in vain for that entry to commit.
    send(0, [{ bob }])
    expect(values()[2]).toEqual({ users: { ann, bob } })
  })
})

const asPairs = release({
  encode: ({ users }: { users: Users }) => json().encode({ users: users instanceof Map ? Object.fromEntries<unknown>(users) : users }),
  decode: (data: Uint8Array) => {
    const users = Object.entries(json<{ users: Users }>().decode(data).users)
    return { users: users.length === 0 ? {} : new Map(users.map(([name, { plan }]) => [name, { plan }])) }
  },
})
const sorted = t
  .array(t.strict({ n: t.number }))
  .pipe(
    new t.Type<Array<{ n: number }>>(
      'Sorted',
      Array.isArray,
      (rows) => t.success([...(rows as Array<{ n: number }>)].sort((a, b) => a.n - b.n)),
      t.identity,
    ),
  )

describe.each([
  ['drops a field inside a Map', asPairs, 'drop stored fields (users.*.phone, users.*.place'],
  ['shortens a tuple', withIoTs(t.partial({ place: t.tuple([t.number]) })), '(users.*.*.*)'],
  ['sorts rows that have unknown fields', withIoTs(t.partial({ cars: sorted })), 'sign'],
  ['throws in `encode`', withZod(z.looseObject({ plan: z.literal('free') }), { isNew: true }), 'refuses the stored state'],
  ['changes a value', withZod(z.looseObject({ plan: z.literal('free').catch('free') })), 'refuses the stored state'],
])('a leader whose codec %s', (_, unfit, why) => {
  const rich = {
    ...ann,
    place: [1, 2],
    cars: [
      { n: 2, sign: 'b' },
      { n: 1, sign: 'a' },
    ],
  }
  const clusterWithRich = () => {
    const cluster = clusterWithAnn()
    cluster.send(0, [{ ann: rich }])
    return cluster
  }

  it.each([() => thisRelease, () => asReplica()])('hands over to a voter that can write (%#)', (create) => {
    const { start, send, run, leader, values } = clusterWithRich()
    for (const i of [0, 1, 2]) start(i, i === 2 ? wide : unfit, create())
    run(10_000)
    send(0, [{ bob }])
    expect([leader()?.id, values()[2]]).toEqual(['n3', { users: { ann: rich, bob } }])
  })

  it('never writes, and fails each command with the reason if no voter can', () => {
    const { start, send, run, stored, term, leader } = clusterWithRich()
    const all = [new Conditions(), new Conditions(), new Conditions()]
    all.forEach((conditions, i) => start(i, unfit, asReplica(conditions)))
    run(20_000)
    const before = term()
    run(300_000)
    expect([send(1, [{ bob }]), term()]).toMatchObject([[threw(why)], before])
    expect(all[Number(leader()!.id[1]) - 1]!.all).toContainEqual({ _tag: 'Unwritable', message: expect.stringContaining(why) })
    expect(stored()).toEqual({ users: { ann: rich } })
  })
})

describe('a server that cannot write', () => {
  const refusing = withZod(z.looseObject({ plan: z.literal('free') }))

  it('fails no command with `createRaft` if the lead has rested at a voter that can', () => {
    const { deploy, run, servers, send, leader } = clusterWithAnn()
    deploy((i) => (i === 0 ? refusing : wide))
    run(20_000)
    for (const server of servers) server.transferLeadership('n1')
    for (let ms = 0; ms < 100 && leader() !== servers[0]; ms++) run(1)
    expect(leader()?.id).toBe('n1')
    expect(send(0, [{ bob }], 1_000)).not.toMatchObject([{ _tag: 'Threw' }])
  })

  it.each([refusing, withIoTs(t.type({ plan: t.literal('free') }))])(
    'fails commands with `createRaft` once the lead has come back (%#)',
    (unfit) => {
      const { deploy, run, leader } = clusterWithAnn()
      deploy(unfit)
      run(30_000)
      const ends = Array.from({ length: 5 }, () => {
        const proposal = leader()?.propose({ bob })
        run(1_000)
        return proposal && now(proposal)?._tag
      })
      expect(ends).toContain('Threw')
    },
  )

  it('has its condition until the state changes', () => {
    const { start, run, send, servers } = clusterWithAnn()
    const conditions = new Conditions()
    start(0, refusing, asReplica(conditions))
    run(3_000)
    for (const server of servers) server.transferLeadership('n1')
    run(5_000)
    expect(conditions.has('Unwritable')).toBe(true)
    send(1, [{ ann: bob }])
    expect(conditions.all).toEqual([])
  })

  it('names no address that is a key inside a row', () => {
    const { deploy, send, warnings } = clusterWithAnn()
    send(0, [{ ann: { 'eve@example.com': 1 } }])
    deploy(asPairs)
    expect(warnings[0]).toContain('(users.*.*)')
  })

  it('checks again for a command, at most once in 40 heartbeats, and writes when `encode` has recovered', () => {
    const { start, run, send } = clusterWithAnn()
    const key = { isLost: true, refusals: 0 }
    const encode = (state: { users: Users }) => {
      if (!key.isLost || state.users['ann'] === undefined) return json().encode(state)
      throw new Error(`The key is not available (${++key.refusals}).`)
    }
    const all = [new Conditions(), new Conditions(), new Conditions()]
    all.forEach((conditions, i) => start(i, release({ ...json(), encode }), asReplica(conditions)))
    run(30_000)
    key.refusals = 0
    run(30_000)
    for (let n = 0; n < 30; n++) send(0, [{ bob }], 200)
    expect(key.refusals).toBe(2)
    key.isLost = false
    run(4_000)
    expect([send(0, [{ bob }]), all.flatMap((conditions) => conditions.all)]).toMatchObject([[{ _tag: 'Applied' }], []])
  })
})

describe('a leader whose `encode` begins to throw for its own state', () => {
  const key = { isLost: false }
  const encrypting = <A>(value: A): A => {
    if (key.isLost) throw new Error('The key is not available.')
    return value
  }
  const checking = json(t.type({ users: t.record(t.string, t.type({ plan: t.string })) }))
  const whole = release({ ...checking, encode: (state: never) => checking.encode(encrypting(state)) })
  const inRows = withIoTs(t.strict({ plan: new t.Type('Secret', t.string.is, t.string.validate, encrypting) }))

  it.each([
    ['the whole state', whole],
    ['a field of each row', inRows],
  ])('hands over with a condition, and keeps unknown fields, if it encrypts %s', (_, losing) => {
    const { start, run, send, servers, leader, stored } = clusterWithAnn()
    const conditions = new Conditions()
    key.isLost = false
    for (const i of [0, 1, 2]) start(i, i === 0 ? losing : wide, asReplica(i === 0 ? conditions : undefined))
    run(3_000)
    for (const server of servers) server.transferLeadership('n1')
    run(1_000)
    send(0, [{ eve: bob }, { bad: { plan: 5 } }])
    key.isLost = true
    const shown: unknown[] = []
    conditions.all$.subscribe((all) => shown.push(...all))
    expect(send(0, [{ bob }], 5_000)).toMatchObject([{ _tag: 'Applied' }])
    expect(shown).toMatchObject([{ _tag: 'Unwritable', message: expect.stringContaining('The key is not available') }])
    expect([leader()?.id === 'n1', send(1, [{ bob }])]).toMatchObject([false, [{ _tag: 'Applied' }]])
    expect(stored()).toEqual({ users: { ann, eve: bob, bob } })
  })

  it('is not suspected for bad input, which costs no check of the whole state', () => {
    const { deploy, send, term } = clusterWithAnn()
    let rows = 0
    send(0, [Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`user${i}`, bob]))])
    deploy(withZod(z.looseObject({ plan: z.string().refine(() => ++rows) })))
    const before = [(rows = 0), term()]
    expect(send(0, Array(10).fill({ eve: {} }), 5_000)).toMatchObject(Array(10).fill({ _tag: 'Threw' }))
    expect([rows - 10, term()]).toEqual(before)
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
  expect([send(0, [3]), warnings]).toMatchObject([[{ _tag: 'Applied' }], expect.arrayContaining([expect.stringContaining('fewer bytes')])])
})

it('a deep copy of a row takes along the fields that it carries', () => {
  const cloneDeep = (value: object): object =>
    Object.assign(
      Object.create(Object.getPrototypeOf(value) as object) as object,
      ...Reflect.ownKeys(value)
        .map((key) => [key, Reflect.get(value, key) as unknown] as const)
        .map(([key, part]) => ({ [key]: typeof part === 'object' ? cloneDeep(part!) : part })),
    ) as object
  const { deploy, send, stored } = clusterWithAnn()
  const codec = t.type({ users: t.record(t.string, t.strict({ plan: t.string })) })
  deploy({
    stateMachine: scanMachine(
      ({ users }) => void (users['eve'] = cloneDeep(users['ann']!) as never),
      { users: {} } as t.TypeOf<typeof codec>,
      { codec },
    ),
  })
  send(0, [{}])
  expect(stored()).toEqual({ users: { ann, eve: ann } })
})

describe('a codec that sorts a collection', () => {
  const sorting = (make: (items: never[]) => Iterable<unknown>, lossy = (items: unknown[]) => items) => {
    const byJson = (a: unknown, b: unknown) => JSON.stringify(a).localeCompare(JSON.stringify(b))
    const items = new t.Type<Iterable<unknown>, unknown>(
      'Sorted',
      (u): u is Iterable<unknown> => typeof u === 'object',
      (u) => t.success(make(u as never)),
      (all) => lossy([...all].sort(byJson)),
    )
    const reducer = (state: { items: Iterable<unknown> }, item: never) => void (state.items = make([...state.items, item] as never))
    return { stateMachine: scanMachine(reducer, { items: make([]) }, { codec: t.type({ items }) }) }
  }
  const itemsOf = (value: unknown) => [...(value as { items: Iterable<unknown> }).items]

  it.each<[string, (items: never[]) => Iterable<unknown>, unknown[]]>([
    ['texts in a Set', (items) => new Set(items), ['b', 'a']],
    ['objects in a Set', (items) => new Set(items), [{ n: 2 }, { n: 1 }]],
    [
      'entries of a Map',
      (items) => new Map(items),
      [
        ['b', 1],
        ['a', 2],
      ],
    ],
  ])('takes %s in any order, and each server has its order', (_, make, items) => {
    const { deploy, send, values } = scanCluster()
    deploy(sorting(make))
    send(0, items)
    expect(values().map(itemsOf)).toEqual(Array(3).fill(items.toReversed()))
  })

  it('must still give each item back', () => {
    const { deploy, send } = scanCluster()
    deploy(
      sorting(
        (items) => new Set(items),
        (items) => items.map((item) => (item === 'a' ? 'c' : item)),
      ),
    )
    expect(send(0, ['b', 'a'])).toMatchObject([{ _tag: 'Applied' }, threw('state.items.0 is a string')])
  })

  it('fails a command without an outcome, as former releases did', () => {
    const { deploy, writeWithoutOutcomes, values } = scanCluster({ version: 5 })
    writeWithoutOutcomes(['b', 'a'])
    deploy(sorting((items) => new Set(items)))
    expect(itemsOf(values()[0])).toEqual(['b'])
  })
})
