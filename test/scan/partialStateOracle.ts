import { isDeepStrictEqual } from 'node:util'
import { either } from 'fp-ts'
import * as t from 'io-ts'
import { z } from 'zod'
import { codecFitOf } from '../../src/scan/codecFit.js'
import { decide } from '../../src/scan/decide.js'
import { follow } from '../../src/scan/follow.js'
import { firstReplica } from '../../src/scan/replica.js'
import { restoreReplica, snapshotInSlices } from '../../src/scan/snapshot.js'
import { noKeys } from '../../src/idempotency/table.js'
import { atOnce } from '../../src/timeSlices.js'
import { type Codec, json, scanMachine } from '../../streams/index.js'
import { watchDates } from '../../streams/scan/dateWatch.js'
import { userCodeOf } from '../../streams/scan/userCode.js'
import { seeded } from '../../streams/testing/random.js'
import { findings, spread, type Violation } from '../harnesses/mutations/scenarios/scenario.js'

/*
 * Holds the fast path, on which a codec sees only the changed rows, to the plain one, on which it sees the whole state.
 * Schemas and commands are random, and many commands are invalid. A command is the seed of its own random change.
 */

type Below = (n: number) => number
type Parts = Record<string, unknown>

const diceOf = (seed: number): Below => {
  const random = seeded(spread(seed))
  return (n) => Math.floor(random() * n)
}
const pick = <T>(below: Below, items: ReadonlyArray<T>) => items[below(items.length)]!

const converting = <A, O>(base: t.Type<O>, is: (value: unknown) => boolean, decode: (stored: O) => A, encode: (value: A) => O) =>
  base.pipe(new t.Type<A, O, O>('Converted', is as t.Is<A>, (stored) => t.success(decode(stored)), encode))
const date = converting(
  t.number,
  (value) => value instanceof Date,
  (ms) => new Date(ms),
  (value) => value.getTime(),
)
const boxed = converting(
  t.number,
  (value) => typeof value === 'object',
  (box) => ({ box }),
  ({ box }) => box,
)

/** A schema of either library, a maker of its values, and its parts. */
interface Shape {
  readonly kind: 'leaf' | 'object' | 'list' | 'record'
  readonly schema: never
  readonly make: (below: Below, rows?: number) => unknown
  readonly parts: ReadonlyArray<Shape>
}

const shape = (kind: Shape['kind'], schema: unknown, make: Shape['make'], ...parts: Shape[]): Shape => ({
  kind,
  schema: schema as never,
  make,
  parts,
})

const leafOf = (below: Below, isZod: boolean) =>
  pick(below, [
    shape('leaf', isZod ? z.number() : t.number, (b) => b(3)),
    shape('leaf', isZod ? z.string() : t.string, (b) => 'x'.repeat(pick(b, [0, 1, 2, 300]))),
    ...(isZod ? [] : [shape('leaf', date, (b) => new Date(b(9))), shape('leaf', boxed, (b) => ({ box: b(3) }))]),
  ])

const objectOf = (below: Below, isZod: boolean, first: Shape, second: Shape) => {
  const [a, b] = [first.schema as t.Mixed & z.ZodType, second.schema as t.Mixed & z.ZodType]
  const schema = isZod
    ? pick<(fields: z.ZodRawShape) => unknown>(below, [z.object, z.looseObject, z.strictObject])({
        a,
        b: below(2) === 0 ? b : b.optional(),
      })
    : pick<unknown>(below, [
        t.type({ a, b }),
        t.strict({ a, b }),
        t.intersection([t.type({ a }), t.partial({ b })]),
        t.readonly(t.type({ a, b })),
      ])
  const make = (r: Below, rows?: number) => {
    const fields = { a: first.make(r, rows), b: second.make(r) }
    return r(4) > 0 ? fields : { b: fields.b, a: fields.a }
  }
  return shape('object', schema, make, first, second)
}

/** A rule over all rows, which no partial state can judge. */
const hasGoodLength = (list: unknown) => !Array.isArray(list) || list.length % 4 !== 3

const listOf = (below: Below, isZod: boolean, row: Shape) => {
  const make = (b: Below, rows = b(3)) => Array.from({ length: rows }, () => row.make(b))
  if (isZod) return shape('list', below(4) > 0 ? z.array(row.schema) : z.array(row.schema).refine(hasGoodLength), make, row)
  const list = t.array<t.Mixed>(row.schema)
  const validate: typeof list.validate = (value, context) =>
    hasGoodLength(value) ? list.validate(value, context) : t.failure(value, context)
  const ruled = [new t.ArrayType('Ruled', list.is, validate, list.encode, list.type), Object.assign(t.array(row.schema), { validate })]
  return shape('list', pick<unknown>(below, [list, list, list, t.readonlyArray(row.schema), ...ruled]), make, row)
}

const recordOf = (isZod: boolean, row: Shape) => {
  const make = (b: Below, rows = b(3)) => Object.fromEntries(Array.from({ length: rows }, (_, i) => [`k${i}`, row.make(b)]))
  return shape('record', isZod ? z.record(z.string(), row.schema) : t.record(t.string, row.schema), make, row)
}

const shapeOf = (below: Below, isZod: boolean, depth: number, kind = pick(below, ['leaf', 'object', 'list', 'record'])): Shape => {
  if (depth === 0 || kind === 'leaf') return leafOf(below, isZod)
  const part = shapeOf(below, isZod, depth - 1)
  if (kind === 'object') return objectOf(below, isZod, part, shapeOf(below, isZod, depth - 1))
  return kind === 'list' ? listOf(below, isZod, part) : recordOf(isZod, part)
}

const changeRows = (rows: Parts | unknown[], fresh: unknown, below: Below): unknown => {
  const keys = Object.keys(rows)
  const [key, other] = keys.length === 0 ? ['0', '0'] : [pick(below, keys), pick(below, keys)]
  const named = rows as Parts
  const swap = () => keys.length > 0 && ([named[key], named[other]] = [named[other], named[key]])
  if (!Array.isArray(rows)) {
    const add = (name: string) => () => Object.assign(rows, { [name]: fresh })
    return pick<() => unknown>(below, [
      swap,
      add(`n${below(9)}`),
      add(`${below(9)}`),
      add('constructor'),
      () => Reflect.deleteProperty(rows, key),
    ])()
  }
  const at = Number(key)
  const rare = [() => (rows[rows.length + 1] = fresh), () => (rows.length = 0)]
  const usual = [
    swap,
    () => rows.push(fresh),
    () => rows.pop(),
    () => rows.shift(),
    () => rows.splice(at, below(2), fresh),
    () => rows.reverse(),
  ]
  return pick<() => unknown>(below, below(8) === 0 ? rare : usual)()
}

const change = ({ kind, parts, make }: Shape, parent: Parts, key: string, below: Below): unknown => {
  const part = parent[key]
  const odd = () => pick<unknown>(below, [-0, undefined, null, NaN, 'text', 1, {}, [], new Map(), JSON.parse('{"__proto__":1}')])
  const made = (maker: Shape['make']) => (below(12) === 0 ? odd() : maker(below))
  if (typeof part === 'number' && below(2) === 0) return (parent[key] = -part)
  if (part instanceof Date && below(2) === 0) return part.setTime(part.getTime() + 1)
  if (kind === 'leaf' || typeof part !== 'object' || part === null) return (parent[key] = made(make))
  if (Array.isArray(part) && below(20) === 0) return (parent[key] = Object.assign([...(part as unknown[])], { name: 1 }))
  const own = part as Parts
  if (kind === 'object') {
    const i = pick(below, [0, 0, 1])
    return below(12) > 0
      ? change(parts[i]!, own, 'ab'[i]!, below)
      : pick<() => unknown>(below, [() => delete own['b'], () => (own['extra'] = 1)])()
  }
  const name = pick<string | undefined>(below, Object.keys(own))
  return name !== undefined && below(2) === 0 ? change(parts[0]!, own, name, below) : changeRows(own, made(parts[0]!.make), below)
}

/** A value with the order of its keys. Only the plain path keeps -0. */
const print = (value: unknown) =>
  JSON.stringify(value, function (this: Parts, key, part: unknown) {
    return this[key] instanceof Date ? `Date ${this[key].getTime()}` : part === undefined ? 'undefined' : part
  })

const partsOf = (value: unknown): unknown[] =>
  typeof value === 'object' && value !== null ? [value, ...Object.values(value).flatMap(partsOf)] : []

export const partialStateChecks = ['outcome', 'state', 'follower', 'mutable']

export const runPartialStateOracle = (seed: number): ReadonlyArray<Violation> => {
  const below = diceOf(seed)
  const { say, violations } = findings()
  const isZod = seed % 2 === 0
  const root = objectOf(below, isZod, shapeOf(below, isZod, 1 + below(3), pick(below, ['list', 'record'])), shapeOf(below, isZod, 2))
  const reducer = (state: Parts, command: number) => {
    const dice = diceOf(command)
    for (let n = 1 + dice(3); n > 0; n--) change(root, { state }, 'state', dice)
    if (dice(10) === 0) throw new Error('It has changed its mind.')
  }
  // A long state is checked and written in slices, and the comparisons of its containers are kept.
  const seedState = root.make(below, pick(below, [0, 2, 5, 300, 1_000])) as Parts
  const fast = json<unknown, unknown>(root.schema) as Codec<Parts>
  const plain = scanMachine(reducer, seedState, { codec: { ...fast } })
  const code = userCodeOf(scanMachine(reducer, seedState, { codec: fast }), json(), () => undefined)

  let expected = plain.seed()
  let leader = firstReplica(code)
  let follower = firstReplica({ ...code, seed: code.decode(code.seedData) })
  const elect = () => {
    const found = atOnce(codecFitOf(code, leader))
    if (found._tag !== 'Fits') return (say('state', found.why), found)
    return code.layout === null ? found : { ...found, checked: { ...found.checked, dates: watchDates(found.checked) } }
  }
  let fit = elect()
  for (let i = 0; i < 40 && violations().length === 0; i++) {
    const command = seed * 100 + i
    const [former, formerText] = [leader.value, print(leader.value)]
    const decided = decide(code, leader, fit, { command: json().encode(command), re: undefined })
    const next = either.tryCatch(() => plain.reduce(expected, command).state, String)
    if (either.isLeft(next) !== 'thrown' in decided) say('outcome', `command ${i} ends as ${print([next, decided.verdict])}`)
    if (either.isRight(next)) expected = next.right
    if (decided.checked !== undefined) fit = { _tag: 'Fits', checked: decided.checked }
    leader = decided.replica
    follower = follow(code, follower, decided.entry).replica
    if (print(leader.value) !== print(either.right(expected))) say('state', `after command ${i}`)
    if (print(follower.value) !== print(leader.value) || !isDeepStrictEqual(follower.value, leader.value))
      say('follower', `after command ${i}`)
    if (print(former) !== formerText) say('mutable', `command ${i} has changed the former state`)
    const parts = [leader, follower].flatMap(({ value }) => partsOf(either.toUnion(value)))
    if (parts.some((part) => !(part instanceof Date) && !Object.isFrozen(part))) say('mutable', `a part is not frozen after command ${i}`)
    if (below(10) === 0) follower = restoreReplica(code, atOnce(snapshotInSlices(code, follower, noKeys)))
    if (below(10) > 0) continue
    ;[leader, follower] = [follower, leader]
    fit = elect()
  }
  return violations()
}
