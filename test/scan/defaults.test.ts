import { describe, expect, it } from '@jest/globals'
import { answer, json, scanMachine } from 'rxraft'
import { z } from 'zod'
import { withFilledFields } from '../../src/pairs.js'
import { annotate } from '../../src/raft/annotated.js'
import { findAddedFields } from '../../src/scan/addedFields.js'
import { asResent } from '../../src/scan/batch.js'
import { marksAmong, withAdded, withMarks } from '../../src/scan/marks.js'
import { now } from '../server/cluster.js'
import { scanCluster, type ScanEnding } from './cluster.js'
import { type Fields, libraries } from './libraries.js'

const echo = scanMachine((_: null, command: unknown) => answer(command), null)

/** What the reducer of n1, which leads, gets of commands that n2 proposes. Or the error. */
const reducedBy = (leader: unknown, follower: unknown, commands: ReadonlyArray<unknown>, how: object = {}) => {
  const { deploy, servers, run } = scanCluster()
  deploy((i) => ({ stateMachine: echo, codec: json((i === 0 ? leader : follower) as never) }))
  const proposals = commands.map((command) => servers[1]!.propose(command, how))
  run(300)
  return proposals
    .map(now<ScanEnding>)
    .map((end) => (end?._tag === 'Applied' ? end.result : end?._tag === 'Threw' ? String(end.error) : end))
}

const older: Fields = { item: 'required' }
const newer: Fields = { ...older, size: () => 'small' }
const tea = { item: 'tea' }

describe.each(libraries)('a new field of a command with a default of $name', ({ row, rows }) => {
  describe.each([{}, { idempotencyKey: 'k' }])('proposed with %j', (how) => {
    it('reaches a new reducer from an old follower', () => {
      expect(reducedBy(row(newer), row(older), [tea], how)).toEqual([{ ...tea, size: 'small' }])
    })

    it.each(['strips', 'refuses'] as const)('is ignored by an old leader that %s unknown fields', (others) => {
      expect(reducedBy(row(older, others), row(newer, others), [tea], how)).toEqual([tea])
    })
  })

  it('is refused by that leader if the caller has sent it, in any row', () => {
    const commands = [[tea, tea], [tea, { ...tea, size: 'small' }], [tea]].map((list) => ({ rows: list }))
    expect(reducedBy(rows(row(older)), rows(row(newer)), commands)).toEqual([commands[0], expect.stringContaining('size'), commands[2]])
  })
})

describe('the leader of a scan', () => {
  const cents = z.number().transform((euros) => 100 * euros)
  const currency = z.string().default('EUR')

  it('adds a default, and does not transform a value again', () => {
    expect(reducedBy(z.object({ cents, currency }), z.object({ cents }), [{ cents: 5 }])).toEqual([{ cents: 500, currency: 'EUR' }])
  })

  it('runs a transformed command as it is if its schema refuses that', () => {
    const count = z.string().transform(Number)
    expect(reducedBy(z.object({ count, currency }), z.object({ count }), [{ count: '5' }])).toEqual([{ count: 5 }])
  })

  it.each<[string, z.ZodType, unknown]>([
    [
      'renames keys',
      z.record(
        z.string().transform((key) => `user:${key}`),
        z.number(),
      ),
      { ann: 5 },
    ],
    ['moves rows', z.array(z.object({ isAdmin: z.boolean().optional() })).transform((rows) => rows.toReversed()), [{ isAdmin: true }, {}]],
    [
      'replaces a field',
      z.object({ euros: z.number().optional() }).transform(({ euros }) => (euros ? { cents: 100 * euros } : { isFree: true })),
      { euros: 5 },
    ],
    [
      'derives a field',
      z.object({ cents }).transform((order) => ({ ...order, ...(order.cents > 1_000 && { discount: 10 }) })),
      { cents: 5 },
    ],
    [
      'is strict, and derives a field',
      z.strictObject({ cents }).transform((order) => ({ ...order, ...(order.cents > 1_000 && { discount: 10 }) })),
      { cents: 5 },
    ],
  ])('takes no field for a default that a second transform makes, if its schema %s', (_, schema, command) => {
    expect(reducedBy(schema, schema, [command])).toEqual([schema.parse(command)])
    // The follower of another release cannot warn of that schema.
    expect(reducedBy(schema, z.unknown(), [schema.parse(command)]).filter((end) => typeof end !== 'string')).not.toContainEqual(
      withFilledFields(schema.parse(command), schema.parse(schema.parse(command))),
    )
  })

  it('leaves a field absent that the schema of both has erased, and fills the other commands of the batch', () => {
    const country = z
      .string()
      .default('DE')
      .transform((text) => text || undefined)
    const commands = [
      { country: '', cents: 5 },
      { country: 'FR', cents: 5 },
    ]
    expect(reducedBy(z.object({ country, cents, currency }), z.object({ country, cents }), commands)).toEqual([
      { cents: 500 },
      { country: 'FR', cents: 500, currency: 'EUR' },
    ])
  })

  it('adds a default that is transformed, or of any type', () => {
    const schema = z.object({
      fee: z
        .number()
        .default(1)
        .transform((euros) => 100 * euros),
      note: z.unknown().default(null),
    })
    expect(reducedBy(schema, z.object({}), [{}])).toEqual([{ fee: 100, note: null }])
  })

  it('ignores a new default inside a default, and one beside a field that the follower strips', () => {
    const orderWith = (more = {}) => z.object({ options: z.object({ isGift: z.boolean().default(false), ...more }).prefault({}) })
    expect(reducedBy(orderWith(), orderWith({ currency }), [{}, { csrf: 'x' }])).toEqual(Array(2).fill({ options: { isGift: false } }))
  })

  it('refuses a field that the follower has made of one that the caller has sent', () => {
    const lifting = z.preprocess(
      (order: { item: { to?: string } }) => ({ to: order.item.to, ...order }),
      z.object({ item: z.object({}), to: z.string() }),
    )
    expect(reducedBy(z.object({ item: z.object({}) }), lifting, [{ item: { to: 'ann' } }])).toEqual([
      expect.stringContaining('command: to.'),
    ])
  })

  it("keeps the follower's run of a default that both know", () => {
    const withId = (id: string, more = {}) => z.strictObject({ id: z.string().default(id), ...more })
    expect(reducedBy(withId('leader'), withId('follower', { currency }), [{}])).toEqual([{ id: 'follower' }])
  })

  it('gives its default to the option `result` at the follower', () => {
    const { deploy, send } = scanCluster()
    const result = (_: number, command: { currency?: string }) => command.currency!.repeat(1_000)
    const stateMachine = scanMachine((count: number, _: { currency?: string }) => count + 1, 0, { result })
    deploy((i) => ({ stateMachine, codec: json(z.object(i === 0 ? { currency } : {})) }))
    expect(send(1, [{}])).toMatchObject([{ result: 'EUR'.repeat(1_000) }])
  })
})

describe('a mark', () => {
  it.each([
    [{ a: 1 }, { a: 1, b: { c: 2 } }, ['.b', '.b.c']],
    [{ rows: [{}, { b: undefined }] }, { rows: [{ b: 1 }, { b: 1 }] }, ['.rows.*.b']],
    [{ a: { note: 1 }, b: {} }, { a: { note: 1 }, b: { note: 1 } }, ['.b.note']],
    [{ text: '{"b":1}' }, { text: { b: 1 } }, []],
    [{ rows: [{ b: 1 }, {}] }, { rows: [{ b: 1 }] }, []],
  ])('of %j, which has become %j, names %j', (proposed, output, added) => {
    expect(findAddedFields(proposed, output)).toEqual(added)
  })

  it('keeps those names for a second leader', () => {
    const commands = [asResent(withAdded(Uint8Array.of(1), ['.a'], 99)), withAdded(Uint8Array.of(2), ['.b'], 99)]
    expect([0, 1].map(marksAmong(withMarks({ commands }, () => 'Unchanged').commands))).toMatchObject([
      { added: ['.a'] },
      { added: ['.b'] },
    ])
  })

  it('of 0.9.0 lets a leader fill only the commands that its follower accepts unchanged', () => {
    const commands = [annotate(0, Uint8Array.of(1), Buffer.from('{"unmarked":[1]}')), Uint8Array.of(2)]
    expect([0, 1].map(marksAmong(commands))).toMatchObject([{ mayFill: true }, { mayFill: false }])
  })

  it('makes no command too long', () => {
    const { deploy, send } = scanCluster()
    deploy({ stateMachine: echo, codec: json(z.object({ a: z.string(), b: z.number().default(1) })), maxCommandBytes: 1_000 })
    expect(send(1, [{ a: 'x'.repeat(1_000 - '{"a":"","b":1}'.length) }])).toMatchObject([{ _tag: 'Applied' }])
  })
})

describe.each(libraries)('a new field of the state with a default of $name', ({ row, rows }) => {
  type Rows = { rows: Record<string, string>[] }
  const release = (fields: Fields) => ({
    stateMachine: scanMachine(
      (state: Rows, added: Rows['rows'][0]) => void state.rows.push(added),
      { rows: [] },
      { codec: json<Rows>(rows(row(fields))) },
    ),
  })
  let serial = 0
  const withId = release({ ...newer, id: () => `${++serial}` })
  const clusterWithTea = () => {
    const cluster = scanCluster()
    cluster.deploy(release(older))
    cluster.send(0, [tea])
    return cluster
  }

  it('reaches the readers of a new follower if it is constant, also in later rows', () => {
    const { start, run, send, values } = clusterWithTea()
    start(1, withId)
    run(1_000)
    send(0, [tea])
    expect(values().slice(0, 2)).toEqual([{ rows: [tea, tea] }, { rows: Array(2).fill({ ...tea, size: 'small' }) }])
  })

  it('is stored by a new leader without a command, so that all servers have one id', () => {
    const { deploy, values } = clusterWithTea()
    deploy(withId)
    const [first] = values()
    expect(first).toEqual({ rows: [{ ...tea, size: 'small', id: expect.any(String) }] })
    deploy(withId)
    expect(values()).toEqual([first, first, first])
  })
})

describe('what a leader stores passes the check of the next one', () => {
  type Jobs = { jobs: { name: string; payload?: unknown }[] }
  const release = (job: z.ZodType | null) => ({
    stateMachine: scanMachine(
      (state: Jobs, { name, payload }: Jobs['jobs'][0]) => void state.jobs.push({ name, payload }),
      { jobs: [] },
      {
        codec: job === null ? json<Jobs>() : json<Jobs>(z.object({ jobs: z.array(job) }) as never),
      },
    ),
  })
  const withPayload = (payload: z.ZodType) => release(z.object({ name: z.string(), payload }))
  const [ping, mail] = [{ name: 'ping' }, { name: 'mail', payload: 'ann' }]

  it('a command fails that stores `undefined` in a field which must not be absent', () => {
    const { deploy, send } = scanCluster()
    deploy(withPayload(z.unknown()))
    expect(send(0, [ping, mail])).toMatchObject([
      { _tag: 'Threw', error: { message: expect.stringContaining('payload') } },
      { _tag: 'Applied' },
    ])
    deploy(withPayload(z.unknown()))
    expect(send(0, [mail])).toMatchObject([{ _tag: 'Applied' }])
  })

  it('a default is not stored if its own schema refuses it', () => {
    const { deploy, send, run, values } = scanCluster()
    deploy(release(null))
    send(0, [ping])
    deploy(withPayload(z.string().min(3).default('')))
    run(30_000)
    send(0, [mail])
    deploy(release(null))
    expect(values()[0]).toEqual({ jobs: [ping] })
  })

  it('a state that lacks such a field is told which one to allow, and serves again then', () => {
    const { deploy, send, warnings } = scanCluster()
    deploy(release(null))
    send(0, [ping])
    deploy(withPayload(z.unknown()))
    expect(warnings[0]).toMatch(/make it optional.*jobs\.0\.payload/)
    deploy(withPayload(z.unknown().optional()))
    expect(send(0, [mail])).toMatchObject([{ _tag: 'Applied' }])
  })
})
