import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { z } from 'zod'
import { rangeIn } from '../../../cli/dashboard/reads.js'
import { withDefinitions } from '../../../src/store/table/definitions.js'
import { showState } from '../../../streams/open/admin/showState.js'
import { openStore } from '../../../streams/node.js'
import { slice, table } from '../../../streams/store.js'
import { Site, start } from './site.js'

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
  initial: {
    all: table<Row>().index('owned', ['team', 'owner'], { withNull: true }),
    owned: table<Row>().index('owned', ['team', 'owner'], { withNull: false }),
  },
  reducers: (reducer) => ({
    filled: reducer(z.custom<Row[]>(), ({ all, owned }, given) => {
      for (const one of [all, owned]) given.forEach((row, i) => one.set(`r${i}`, row))
    }),
  }),
})
type Name = 'all' | 'owned'

const model = (name: Name, [team, wanted]: ReadonlyArray<Value>): ReadonlyArray<string> =>
  rows.flatMap((row, i) => {
    const owner = [row.owner].flat()[0] ?? null
    return row.team === team && (name === 'all' || owner !== null) && (wanted === undefined || wanted === owner) ? [`r${i}`] : []
  })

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
const atCommandLine = (name: Name, values: ReadonlyArray<Value>, place: string) =>
  start({}, `state work ${name} --by team,owner --is ${JSON.stringify(values)} ${place}`).ended
const inDashboard = async (name: Name, values: ReadonlyArray<Value>, state: unknown = store.getState()) => {
  const range = rangeIn(new URLSearchParams({ rows: '', by: 'team,owner', search: JSON.stringify(values) }))
  const pieces: unknown[] = []
  const request = { _tag: 'State', path: ['work', name], range, isStale: false } as const
  const ending = await showState({ state, appliedIndex: 1, version: 1 }, request, (piece) => Promise.resolve(void pieces.push(piece)))
  return { keys: keysIn(pieces.join()), ending: JSON.stringify(ending) }
}

const searches = [['acme'], ['acme', 'ann'], ['acme', 'null'], ['other', 7], ['other', false]]

it.each<[Name, Value[]]>([
  ...searches.flatMap((values): [Name, Value[]][] => [
    ['all', values],
    ['owned', values],
  ]),
  ['all', ['acme', null]],
])('the table %s gives the same rows for %j everywhere', async (name, values) => {
  const keys = [
    ...store
      .getState()
      .work[name].by('owned', values as never)
      .keys(),
  ]
  expect(new Set(keys)).toEqual(new Set(model(name, values)))
  for (const place of places) expect(keysIn((await atCommandLine(name, values, place)).out)).toEqual(keys)
  expect((await inDashboard(name, values)).keys).toEqual(keys)
})

it.each<[Name, Value[]]>([
  ['owned', ['acme', null]],
  ['all', [null]],
])('the table %s refuses %j everywhere', async (name, values) => {
  expect(() => store.getState().work[name].by('owned', values as never)).toThrow('null')
  for (const place of places) expect(JSON.stringify(await atCommandLine(name, values, place))).toContain('withNull')
  await expect(inDashboard(name, values)).rejects.toThrow('withNull')
})

it('data without the definitions of its indexes counts the rows that a search ignores, and finds them by null', async () => {
  const state = withDefinitions(store.getState(), [])
  expect((await inDashboard('all', ['acme'], state)).ending).toContain('"leftOut":6')
  expect((await inDashboard('all', ['acme', null], state)).keys).toEqual(model('all', ['acme', null]))
})
