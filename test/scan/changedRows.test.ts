import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { json, scanMachine } from 'rxraft'
import { z } from 'zod'
import { layoutOf } from '../../src/scan/layout.js'
import { isLongJson, jsonInSlices } from '../../src/scan/slices.js'
import { now } from '../server/cluster.js'
import { scanCluster } from './cluster.js'

describe('the layout of a schema', () => {
  const rows = { rows: null }
  const within = { fields: new Map([['a', rows]]) }
  const list = t.array(t.number)
  const tree: z.ZodType = z.object({
    get a() {
      return z.array(tree)
    },
  })

  it.each<[unknown, unknown]>([
    [list, rows],
    [t.readonlyArray(t.number), rows],
    [t.record(t.string, list), { rows }],
    ...[t.type, t.partial, t.strict].map((object): [unknown, unknown] => [(object as typeof t.type)({ a: list, n: t.number }), within]),
    [t.readonly(t.exact(t.intersection([t.type({ a: list }), t.partial({ n: t.number })]))), within],
    [z.array(z.number()).readonly().nullable().optional().default([]), rows],
    [z.record(z.string().min(1), z.array(z.number())), { rows }],
    [z.record(z.uuid(), z.number()), rows],
    ...[z.object, z.looseObject, z.strictObject].map((object): [unknown, unknown] => [
      (object as typeof z.object)({ a: z.array(z.number()) }),
      within,
    ]),
    [tree, within],
  ])('has the collections whose rows are judged by themselves (%#)', (schema, layout) => {
    expect(layoutOf(schema)).toEqual(layout)
  })

  it.each<unknown>([
    t.brand(list, (_): _ is never => true, 'Short'),
    t.union([list, t.null]),
    t.record(t.keyof({ a: null }), t.number),
    t.intersection([t.type({ a: list }), t.type({ a: t.UnknownArray })]),
    new t.ArrayType('Own', list.is, (value, context) => list.validate(value, context), list.encode, t.number),
    Object.assign(t.array(t.number), { encode: (items: number[]) => [...items].sort() }),
    Object.assign(t.array(t.number), { decode: () => t.success([]) }),
    Object.assign(t.readonly(list), { validate: () => t.success([]) }),
    z.array(z.number()).min(1),
    z.array(z.number()).catch([]),
    z.object({ a: z.array(z.number()) }).refine(() => true),
    z.record(z.string().toLowerCase(), z.number()),
    z.record(z.enum(['a']), z.number()),
    { _zod: { def: { type: 'array', element: z.number(), isUnique: true } } },
    undefined,
  ])('has none that a rule may span (%#)', (schema) => {
    expect(layoutOf(schema)).toBeNull()
  })
})

type Accounts = Record<string, { cents: number }>

describe.each([
  [
    'io-ts',
    (isGood: (cents: number) => boolean) => t.array(t.record(t.string, t.strict({ cents: t.brand(t.number, isGood as never, 'Cents') }))),
  ],
  ['zod', (isGood: (cents: number) => boolean) => json(z.array(z.record(z.string(), z.object({ cents: z.number().refine(isGood) }))))],
])('a large state with %s', (_, codecWith) => {
  const rows = 10_000
  const filled = (msPerRow = 0) => {
    const cluster = scanCluster()
    const checks = { count: 0, msPerRow: 0 }
    const reducer = (banks: Accounts[], command: 'fill' | readonly [account: number, cents: number]) => {
      if (command === 'fill') return [{}, Object.fromEntries(Array.from({ length: rows }, (_row, i) => [`a${i}`, { cents: 0 }]))]
      if (command[1] === 0) throw new RangeError('It is no amount.')
      banks[1]![`a${command[0]}`]!.cents += command[1]
      return banks
    }
    const releaseOf = (i: number) => {
      const isGood = (cents: number) => (
        ++checks.count % 100 === 0 && checks.msPerRow > 0 && cluster.block(i, 100 * checks.msPerRow),
        cents >= 0
      )
      return { stateMachine: scanMachine(reducer, [], { codec: codecWith(isGood) as never }) }
    }
    cluster.deploy(releaseOf)
    cluster.send(0, ['fill'])
    Object.assign(checks, { count: 0, msPerRow })
    return { ...cluster, checks }
  }

  it.each([0, 1])('passes only the changed rows through the codec, also for a command that fails, at the server %d', (i) => {
    const { send, checks, values } = filled()
    const ends = send(i, [
      [7, 5],
      [8, -1],
      [9, 0],
    ])
    expect(ends).toMatchObject([
      { _tag: 'Applied' },
      { error: { message: expect.stringContaining('counts only the changed rows') } },
      { error: expect.any(RangeError) },
    ])
    expect(checks.count).toBeLessThan(10)
    expect(values().map((banks) => (banks as Accounts[])[1]!['a7'])).toEqual(Array(3).fill({ cents: 5 }))
  })

  it('is checked in slices by a new leader, whose commands wait, and who stays', () => {
    const { servers, send, run, checks, leader } = filled(0.1)
    const transfer = servers[0]!.transferLeadership('n2')
    while (now(transfer)?._tag !== 'Started') run(1)
    run(100)
    const term = now(servers[1]!.state$)!.currentTerm
    const proposal = servers[1]!.propose([7, 5])
    run(300)
    expect(now(proposal)).toBeUndefined()
    run(5_000)
    expect([now(proposal)?._tag, leader()?.id, now(servers[0]!.state$)!.currentTerm]).toEqual(['Applied', 'n2', term])
    checks.count = 0
    send(1, [[7, 5]])
    expect(checks.count).toBeLessThan(10)
  })
})

it('a `Date` that a reader changes enters no log, whichever row a command changes', () => {
  const { deploy, send, values, servers, run } = scanCluster()
  const date = t.number.pipe(
    new t.Type(
      'Date',
      (value) => value instanceof Date,
      (ms: number) => t.success(new Date(ms)),
      Number,
    ),
  )
  const codec = t.array(t.type({ at: date, ms: t.number }))
  type Rows = t.TypeOf<typeof codec>
  const seed = [0, 0].map((ms) => ({ at: new Date(ms), ms }))
  deploy({ stateMachine: scanMachine((rows: Rows, i: number) => void (rows[i]!.ms += 1 + Number(rows[1 - i]!.at)), seed, { codec }) })
  const tamperAt = (i: number) => {
    for (const { at } of values()[i] as Rows) at.setTime(99)
    send(i, [0, 1])
  }
  tamperAt(0)
  tamperAt(0)
  for (const { at } of values()[1] as Rows) at.setTime(99)
  servers[0]!.transferLeadership('n2')
  run(300)
  tamperAt(1)
  expect(values()[2]).toEqual(Array(2).fill({ at: new Date(0), ms: 3 }))
})

it('a long state is written in slices, with the bytes of `JSON.stringify`', () => {
  const rows = Array.from({ length: 30_000 }, (_, i) => ({ $id: i, 'a"\n': [null, '😀\ud83d'] }))
  const state = { none: [], rows, byId: { 1: rows, long: 'x'.repeat(300_000) }, ...(JSON.parse('{"__proto__":1}') as object) }
  const work = jsonInSlices(state)
  let slices = 0
  let step = work.next()
  for (; step.done !== true; step = work.next()) slices++
  expect([isLongJson(state), slices > 5, new TextDecoder().decode(step.value) === JSON.stringify(state)]).toEqual([true, true, true])
})
