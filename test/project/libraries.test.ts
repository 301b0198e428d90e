import { describe, expect, it } from '@jest/globals'
import { json, scanMachine } from 'rxraft'
import { json as kvJson } from 'rxraft/kv'
import { query, slice } from 'rxraft/store'
import { z } from 'zod'
import type { StandardSchema } from '../../src/options/standardSchema.js'
import { record } from '../products/kv/server/cluster.js'
import { scanCluster } from '../scan/cluster.js'
import { libraries } from '../scan/libraries.js'
import { ids, storeCluster } from '../products/store/cluster.js'

/* Each library that the manual names, at each place that takes a schema. */

const [good, bad] = [{ name: 'ann' }, { name: 7 }]
type Row = Record<string, unknown>

/** Each gives back what has passed its schema, and throws for what has not. */
const places: Record<string, (schema: never, value: Row) => unknown> = {
  'the commands of a scan': (schema, value) => {
    const { deploy, send, values } = scanCluster()
    deploy({ stateMachine: scanMachine((state: { last: Row }, last: Row) => void (state.last = last), { last: {} }), codec: json(schema) })
    send(1, [value])
    return (values()[2] as { last: Row }).last
  },
  'the state of a scan': (schema, value) => {
    const { deploy, send, values } = scanCluster()
    const release = {
      stateMachine: scanMachine((state: Row, next: Row) => void Object.assign(state, next), { name: '' }, { codec: json<Row>(schema) }),
    }
    deploy(release)
    const [end] = send(1, [value])
    if (end?._tag === 'Threw') throw end.error
    deploy(release)
    return values()[2]
  },
  'the payload of a reducer': (schema, value) => {
    const last = slice({
      name: 'last',
      initial: {},
      reducers: (reducer) => ({ set: reducer(schema as StandardSchema<Row>, (_, row) => row) }),
    })
    const { startAll, run, followers, leader } = storeCluster({ last })
    startAll()
    run(2_000)
    followers()[0]!.dispatch(last.set(value))
    run(1_000)
    return leader().getState().last
  },
  'the arguments of a query': (schema, value) => {
    const parsed = (query(schema, { allow: () => true, select: () => null }) as never as { parse: (args: unknown) => object }).parse(value)
    if ('left' in parsed) throw new Error(String(parsed.left))
    return (parsed as { right: unknown }).right
  },
  'the values of a key/value client': (schema, value) => {
    const { encode, decode } = kvJson<Row>(schema)
    return decode(Buffer.from(encode(value)))
  },
}

describe.each(libraries)('a schema of $name', ({ row }) => {
  it.each(Object.keys(places))('checks %s, and names the wrong field', (place) => {
    expect(places[place]!(row({ name: 'required' }), good)).toEqual(good)
    expect(() => places[place]!(row({ name: 'required' }), bad)).toThrow(/name/)
  })

  it("gives its new default to a store's reducer, for a command that an old follower has checked", () => {
    const release = (fields: Parameters<typeof row>[0]) => ({
      last: slice({
        name: 'last',
        initial: {},
        reducers: (reducer) => ({ set: reducer(row(fields) as StandardSchema<Row>, (_, given) => given) }),
      }),
    })
    const [older, newer] = [release({ name: 'required' }), release({ name: 'required', size: () => 'small' })]
    const { start, run, store, leader } = storeCluster(older)
    for (const id of ids) start(id, { slices: id === 'n1' ? newer : older })
    run(2_000)
    leader().raft.transferLeadership('n1').subscribe()
    run(2_000)
    const { values } = record(store('n2').dispatch(older.last.set(good)))
    run(1_000)
    expect([values, store('n3').getState().last]).toMatchObject([[{ _tag: 'Reduced' }], { ...good, size: 'small' }])
  })
})

it.each(ids)("a store's leader leaves a field absent that the schema has erased at %s", (id) => {
  const schema = z.object({
    country: z
      .string()
      .default('DE')
      .transform((text) => text || undefined),
  })
  const last = slice({ name: 'last', initial: [{}], reducers: (reducer) => ({ set: reducer(schema, (rows, row) => void rows.push(row)) }) })
  const { startAll, run, store } = storeCluster({ last })
  startAll()
  run(2_000)
  store(id).dispatch(last.set({ country: '' }))
  run(1_000)
  expect(store(id).getState().last).toEqual([{}, {}])
})
