import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { z } from 'zod'
import { rangeIn } from '../../../cli/dashboard/reads.js'
import { showState } from '../../../streams/replica/admin/showState.js'
import { openStore } from '../../../streams/node.js'
import { slice, table } from '../../../streams/store.js'
import { Site, start } from './site.js'
import { storeNotation } from '../../../streams/products/store/admin/storeNotation.js'

/* The store, the command line, a backup and the dashboard must find the rows of one model. */

type Value = string | number | boolean | null
interface Row {
  team: string
  owner?: Value | string[]
}

const owners = ['ann', 'null', 7, false, null, undefined, [], ['ann']]
const rows = ['acme', 'other'].flatMap((team) => owners.map((owner): Row => ({ team, ...(owner !== undefined && { owner }) })))
const work = slice({
  name: 'work',
  initial: table<Row>().index('owned', ['team', 'owner']),
  reducers: (reducer) => ({ filled: reducer(z.custom<Row[]>(), (all, given) => given.forEach((row, i) => all.set(`r${i}`, row))) }),
})

const model = ([team, wanted]: ReadonlyArray<Value>): ReadonlyArray<string> =>
  rows.flatMap((row, i) => (row.team === team && (wanted === undefined || wanted === ([row.owner].flat()[0] ?? null)) ? [`r${i}`] : []))

const site = new Site()
const [data, backup] = [join(site.root, 'n1'), join(site.root, 'saved')]
const store = await openStore({ id: 'n1', peers: 'local', data, slices: { work }, log: null })
beforeAll(async () => {
  await store.dispatch(work.filled(rows)).result()
  await start({}, `backup ${backup} --data ${data}`).ended
})
afterAll(() => store[Symbol.asyncDispose]().then(() => site.close()))

const keysIn = (text: string): ReadonlyArray<string> => text.match(/\br\d+\b/g) ?? []
const places = [`--data ${data}`, `--backup ${backup}`]
const atCommandLine = (values: ReadonlyArray<Value>, place: string) =>
  start({}, `state work --by team,owner --is ${JSON.stringify(values)} ${place}`).ended
const inDashboard = async (values: ReadonlyArray<Value>) => {
  const range = rangeIn(new URLSearchParams({ rows: '', by: 'team,owner', search: JSON.stringify(values) }))
  const pieces: unknown[] = []
  const request = { _tag: 'State', path: ['work'], range, isStale: false } as const
  await showState(
    { state: store.getState(), appliedIndex: 1, version: 1 },
    request,
    (piece) => Promise.resolve(void pieces.push(piece)),
    storeNotation,
  )
  return keysIn(pieces.join())
}

const searches: Value[][] = [['acme'], ['acme', 'ann'], ['acme', 'null'], ['acme', null], ['other', 7], ['other', false]]

it.each(searches.map((values) => [values]))('%j gives the same rows everywhere', async (values) => {
  const found = store.getState().work.by('owned', values as never)
  const keys = [...found.keys()]
  expect(new Set(keys)).toEqual(new Set(model(values)))
  for (const place of places) expect(keysIn((await atCommandLine(values, place)).out)).toEqual(keys)
  expect(await inDashboard(values)).toEqual(keys)
})

it('a bound leaves out the rows with a null everywhere', async () => {
  const found = store.getState().work.range('owned', { to: ['other', 8] })
  expect([...found.keys()]).toEqual(['r3', 'r2', 'r0', 'r7', 'r1', 'r11', 'r10'])
  for (const place of places)
    expect(keysIn((await start({}, `state work --by team,owner --to ["other",8] ${place}`).ended).out)).toEqual([...found.keys()])
})

it('null is refused as the first value everywhere', async () => {
  expect(() => store.getState().work.by('owned', [null] as never)).toThrow('null')
  for (const place of places) expect(JSON.stringify(await atCommandLine([null], place))).toContain('after the first field')
  await expect(inDashboard([null])).rejects.toThrow('after the first field')
})
