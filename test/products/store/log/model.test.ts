import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import * as t from 'io-ts'
import { fromJson, stateToJson } from '../../../../src/values/json.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { applyPatches, decline, slice, table, tableFrom } from '../../../../streams/store.js'
import { record } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'

/* The same edits run on plain objects and in a store. Each way to a state must give the plain one, to its key order. */

const long = 'é😀\n"'.repeat(150)
const leaves = [0, 1.5, null, true, '', '\ud800', '$bytes', long, `${long}!`, `\ud83d${long}`]
const made: ReadonlyArray<() => unknown> = [
  ...leaves.map((leaf) => () => leaf),
  () => Uint8Array.of(1, 2),
  () => new Uint8Array(400),
  () => Buffer.alloc(400, 1),
  () => [],
  () => [1, { a: 1 }, [2], long],
  () => ({ b: 1, a: { constructor: { x: 1 } }, $: 2, '\\': 3, 7: long }),
  () => Object.assign(Object.create(null) as object, { a: [1] }),
]
const keys = ['a', 'b', '7', 'constructor', '$bytes', '\t\n', '']

interface Edit {
  readonly way: ReadonlyArray<number>
  readonly op: 'set' | 'delete' | 'front' | 'moveKey' | 'reverse' | 'write' | 'replace'
  readonly key: number
  readonly value: number
}

type Parts = Record<string, unknown>
const isBytes = (value: unknown): value is Uint8Array => ArrayBuffer.isView(value)
const isParts = (value: unknown): value is Parts => typeof value === 'object' && value !== null && !isBytes(value)

/** Follows the way as far as it leads through objects and lists, and edits there. */
const edit = (root: Parts, { way, op, key, value }: Edit): void => {
  let parent = root
  for (const turn of way) {
    const inner = Object.keys(parent).filter((name) => name !== 'rows' && isParts(parent[name]))
    if (inner.length > 0) parent = parent[inner[turn % inner.length]!] as Parts
  }
  const present = Object.keys(parent).filter((name) => name !== 'rows')
  const name = present[key % present.length]
  const [part, next] = [name === undefined ? undefined : parent[name], made[value]!()]
  if (op === 'write') {
    if (isBytes(part)) part[1] = value
  } else if (Array.isArray(parent)) {
    if (op === 'front') parent.unshift(next)
    else if (op === 'delete') parent.splice(Number(name), 1)
    else if (op === 'reverse') parent.reverse()
    else parent[Number(name ?? 0)] = next
  } else if (op === 'set' || name === undefined) parent[keys[key % keys.length]!] = next
  else if (op === 'delete' || op === 'moveKey') {
    Reflect.deleteProperty(parent, name)
    if (op === 'moveKey') parent[name] = part
  } else parent[name] = next
}

interface Step {
  readonly edits: ReadonlyArray<Edit>
  /** Edits a row in place of the slice. */
  readonly row: string | null
  readonly rows: 'keep' | 'delete' | 'clear' | 'replace' | 'move'
  readonly declines: boolean
}

const box = slice({
  name: 'box',
  initial: { rows: table<Parts>().index('a'), a: { b: Uint8Array.of(0, 0) } },
  reducers: (reducer) => ({
    edited: reducer(t.unknown, (draft, given) => {
      const { edits, row, rows, declines } = given as Step
      if (row !== null && !draft.rows.has(row)) draft.rows.set(row, {})
      for (const one of edits) edit(row === null ? draft : draft.rows.get(row)!, one)
      if (rows === 'delete') draft.rows.delete(row ?? '')
      if (rows === 'clear') draft.rows.clear()
      if (rows === 'replace') Reflect.set(draft, 'rows', tableFrom({ z: { a: 1 } }))
      if (rows === 'move') {
        const moved = draft.rows
        Reflect.deleteProperty(draft, 'rows')
        draft.rows = moved
      }
      return declines ? decline('no') : undefined
    }),
  }),
})

const copyOf = <T>(value: T): T => fromJson(stateToJson(value)) as T

const modelAfter = (before: Parts, { edits, row, rows, declines }: Step): Parts => {
  const model = copyOf(before) as Parts & { rows: Record<string, Parts> }
  if (row !== null && !Object.hasOwn(model.rows, row)) model.rows[row] = {}
  for (const one of edits) edit(row === null ? model : model.rows[row]!, one)
  if (rows === 'delete') Reflect.deleteProperty(model.rows, row ?? '')
  const kept = rows === 'clear' ? {} : rows === 'replace' ? { z: { a: 1 } } : model.rows
  if (rows === 'move') Reflect.deleteProperty(model, 'rows')
  model.rows = Object.fromEntries(Object.entries(kept).sort(([a], [b]) => (a < b ? -1 : 1)))
  return declines ? before : model
}

const anEdit = fc.record<Edit>({
  way: fc.array(fc.nat(3), { maxLength: 3 }),
  op: fc.constantFrom('set', 'set', 'delete', 'front', 'moveKey', 'reverse', 'write', 'replace'),
  key: fc.nat(20),
  value: fc.nat(made.length - 1),
})
const aStep = fc.record<Step>({
  edits: fc.array(anEdit, { maxLength: 6 }),
  row: fc.constantFrom(null, null, 'a', 'a', '\ud800\n', ''),
  rows: fc.constantFrom(...Array<'keep'>(12).fill('keep'), 'delete', 'clear', 'replace', 'move'),
  declines: fc.nat(5).map((n) => n === 0),
})

const holdsFor = (steps: ReadonlyArray<Step>, maxCommandBytes: number): void => {
  const cluster = storeCluster({ box }, { maxCommandBytes, snapshots: { everyEntries: 25 } })
  cluster.startAll()
  cluster.run(1_000)
  const follower = cluster.followers()[0]!
  const readers = [cluster.leader(), follower].map((store) => ({ state: store.getState(), values: record(store.patches$).values }))
  const models = [copyOf<Parts>(follower.getState().box)]
  for (const step of steps) {
    follower.dispatch(box.edited(step))
    models.push(modelAfter(models.at(-1)!, step))
  }
  cluster.run(5_000)
  const texts = models.slice(1).map((model) => stateToJson({ box: model }))
  for (const { state, values } of readers) {
    // A page gets the patches as JSON, and has its tables as records if it has none of its own.
    let [reader, page] = [state, copyOf(state)]
    expect(values.map(({ patches }) => stateToJson((reader = applyPatches(reader, patches))))).toEqual(texts)
    for (const { patches } of values) page = applyPatches(page, copyOf(patches))
    expect(JSON.parse(stateToJson(page))).toEqual(JSON.parse(texts.at(-1)!))
  }
  const sizes = ids.map((id) => cluster.store(id).size().bytes)
  const states = ids.map((id) => stateToJson(cluster.store(id).getState()))
  cluster.crash(follower.id)
  const restored = cluster.start(follower.id)
  cluster.run(1_000)
  expect([...states, stateToJson(restored.getState())]).toEqual(Array(4).fill(texts.at(-1)))
  expect([sizes, internalsOfStore(follower).replica$.value.mismatch]).toEqual([Array(3).fill(restored.size().bytes), null])
}

it('leader, follower, a restored replica and a page have the state of a plain model', async () => {
  const steps = fc.array(aStep, { minLength: 10, maxLength: 40 })
  await fc.assert(fc.property(steps, fc.constantFrom(1_000, 1 << 20), holdsFor), { numRuns: 30, endOnFailure: true })
})
