import { describe, expect, it } from '@jest/globals'
import { produce } from 'immer'
import type { State } from '../../../../src/values/state.js'
import { filterRows, mapRows, type Migration, slice, type Table, table, tableFrom } from '../../../../streams/store.js'
import { pureStore } from '../../../../streams/testing.js'
import { mended, running, withMigration } from './deployment.js'

type Accounts = Table<{ euros: number }>
type AsRecord = Record<string, { euros: number } | undefined>

const plain = (name: string, initial: unknown) => slice({ name, initial, reducers: {} })
const slices = { bank: plain('bank', { accounts: table() }), till: plain('till', 0) }
const former = { bank: { accounts: tableFrom({ ann: { euros: 5 }, ben: { euros: 0 } }) }, till: 5 }

const migrated = (migration: Migration): State => pureStore({ slices, version: 2, migrations: { 2: migration } }).migrate(former, 1)
const ofAccounts =
  (project: (accounts: Accounts & AsRecord) => unknown): Migration =>
  (state) => ({ ...state, bank: { accounts: project((state['bank'] as { accounts: Accounts & AsRecord }).accounts) } })
const problemOf = (migrate: () => unknown): string | null => {
  try {
    migrate()
    return null
  } catch (error) {
    return (((error as Error).cause ?? error) as Error).message
  }
}

describe('the trial of a migration', () => {
  let runs = 0
  const asRecord = 'It reads the table bank.accounts as a record'

  it.each<[string, Migration, string]>([
    ['a slice that is forgotten', ({ bank }) => ({ bank }), 'It leaves out the slice till'],
    ['a table that is forgotten', (state) => ({ ...state, bank: {} }), '`initial` has the table bank.accounts'],
    ['a record in the place of a table', ofAccounts((rows) => Object.fromEntries(rows)), '`initial` has the table bank.accounts'],
    ['`Object.entries` of a table', ofAccounts((rows) => tableFrom(Object.entries(rows))), asRecord],
    ['`Object.keys` of a table', ofAccounts((rows) => tableFrom(Object.keys(rows).map((key) => [key, rows[key]] as const))), asRecord],
    ['a spread of a table', ofAccounts((rows) => tableFrom({ ...(rows as AsRecord), cleo: { euros: 0 } })), asRecord],
    ['a row as a property', ofAccounts((rows) => mapRows(rows, (_, key) => ({ cents: rows[key]?.euros ?? 0 }))), asRecord],
    ['`structuredClone` of a table', (state) => structuredClone(state), '`mapRows`'],
    ['`structuredClone` of a draft', (state) => produce(state, (draft) => void structuredClone(draft)), 'with a spread'],
    ['a count of the keys of a table', ofAccounts((rows) => tableFrom({ all: Object.keys(rows).length })), 'another state each time'],
    ['a value that differs between runs', (state) => ({ ...state, till: runs++ }), 'another state each time'],
    ['rows that differ between runs', ofAccounts((rows) => mapRows(rows, () => ({ id: runs++ }))), 'another state each time'],
  ])('fails for %s', (_, migration, problem) => {
    expect(problemOf(() => migrated(migration))).toContain(problem)
  })

  it.each<[string, Migration, ReadonlyArray<string>]>([
    ['pairs', ofAccounts((rows) => tableFrom([...rows])), ['ann', 'ben']],
    ['JSON', ofAccounts((rows) => tableFrom(JSON.parse(JSON.stringify(rows)) as AsRecord)), ['ann', 'ben']],
    ['a search', ofAccounts((rows) => filterRows(rows, (_, key) => rows.get(key)!.euros > 0 && rows.range().size > 0)), ['ann']],
    ['immer', (state) => produce(state, (draft: Record<string, unknown>) => void (draft['till'] = 1)), ['ann', 'ben']],
    ['a table that is emptied on purpose', ofAccounts(() => table()), []],
  ])('passes with %s', (_, migration, keys) => {
    expect([...(migrated(migration)['bank'] as { accounts: Accounts }).accounts.keys()]).toEqual(keys)
  })

  it('fails for a field that is forgotten, and passes once `initial` lacks it too', () => {
    const migrations = { 2: () => ({ till: { cents: 500 } }) }
    const problemWith = (initial: object): string | null =>
      problemOf(() =>
        pureStore({ slices: { till: plain('till', initial) }, version: 2, migrations }).migrate({ till: { euros: 5, sales: 9 } }, 1),
      )
    expect(problemWith({ cents: 0, sales: 0 })).toContain('It leaves out till.sales')
    expect(problemWith({ cents: 0 })).toBeNull()
  })

  it('fails if the migration is missing, and leaves the former version in force', () => {
    const { deploy, store } = running()
    deploy({ version: 2 })
    expect(store('n1').activation()).toMatchObject({ _tag: 'Failed', problem: expect.stringContaining('write `2: (state) => state`') })
    expect(store('n1').getVersion()).toBe(1)
  })

  it('fails for a migration that reads the clock, and leaves the former version in force', () => {
    const { deploy, store, scheduler, counters } = running()
    deploy(withMigration(() => ({ counter: scheduler.now() })))
    expect(store('n1').activation()).toMatchObject({ _tag: 'Failed', problem: expect.stringContaining('another state each time') })
    expect(counters()).toEqual([3, 3, 3])
  })
})

describe('from version 1 to 3 at once', () => {
  const third = { till: plain('till', 0), settings: plain('settings', { vat: 19, theme: 'light' }) }
  const toCents: Migration = (state) => ({ ...state, till: Number(state['till']) * 100 })
  const withTheme: Migration = (state) => ({ ...state, settings: { ...(state['settings'] as object), theme: 'light' } })
  const atOnce = (migrations: Record<number, Migration>): State =>
    pureStore({ slices: third, version: 3, migrations }).migrate({ till: 5 }, 1)

  it.each<[string, Record<number, Migration>]>([
    ['no migration touches the new slice', { 2: toCents, 3: (state) => state }],
    ['the last migration makes it', { 2: toCents, 3: (state) => ({ ...state, settings: { vat: 19, theme: 'light' } }) }],
    ['the first migration makes it', { 2: (state) => ({ ...toCents(state), settings: { vat: 19 } }), 3: withTheme }],
  ])('gives what two steps give if %s', (_, migrations) => {
    expect(atOnce(migrations)).toEqual({ till: 500, settings: { vat: 19, theme: 'light' } })
  })

  it('is refused if a migration builds on a slice that the skipped version has brought', () => {
    expect(() => atOnce({ 2: toCents, 3: withTheme })).toThrow('lacks settings, on which a later migration depends. Deploy version 2 first')
  })

  it('is refused if the migration of the skipped version was deleted', () => {
    expect(() => atOnce({ 3: (state) => state })).toThrow('this code lacks migrations[2]')
  })
})

describe('a version and its migration', () => {
  it.each([
    ['a migration without its version', { ...mended, version: 1 }, 'migrations[2] has no effect, because `version` is 1'],
    ['a conversion without its version', { commandMigrations: { 2: () => null } }, 'commandMigrations[2] has no effect'],
  ])('are reported if one is missing: %s', (_, code, warning) => {
    const { deploy, said } = running()
    deploy(code, ['n1'])
    expect(said.filter((line) => line.includes(warning))).toHaveLength(1)
  })
})
