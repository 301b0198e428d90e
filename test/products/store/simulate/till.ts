import { equal } from 'node:assert/strict'
import * as t from 'io-ts'
import { NEVER } from 'rxjs'
import { type App, type AppState, type CommandMigration, migration, slice } from '../../../../streams/store.js'
import type { SimulatedApp } from '../../../../streams/products/store/simulate/application.js'
import { seeded } from '../../../../streams/testing/random.js'
import { oneOf } from '../../../../streams/testing/simulate/random.js'

/* An application whose version 2 changes its state and the meaning of a command: euros become cents. */

export const formerTill = slice({
  name: 'till',
  initial: { euros: 0 },
  reducers: (reducer) => ({ paid: reducer(t.number, (draft, euros) => void (draft.euros += euros)) }),
})
export const former = { slices: { till: formerTill }, version: 1 }
type Former = AppState<typeof former>

export const till = slice({
  name: 'till',
  initial: { cents: 0 },
  reducers: (reducer) => ({
    paid: reducer(t.number, (draft, amount, { version }) => {
      if (version < 2) (draft as unknown as Former['till']).euros += amount
      else draft.cents += amount
    }),
  }),
})
const slices = { till, shop: slice({ name: 'shop', initial: { currency: 'EUR' }, reducers: () => ({}) }) }
type State = AppState<App<typeof slices>>

const toCents = migration<Former, State>((state) => ({ till: { cents: 100 * state.till.euros } }))
export const present = { slices, version: 2, migrations: { 2: toCents } }
export const inCents: CommandMigration = (command) => ({ ...command, payload: 100 * Number(command.payload) })

type Simulated = SimulatedApp<typeof slices, string | true>

const checkShape = (state: State, version: number): void => equal('cents' in state.till, version === 2, `This is not version ${version}.`)

const withUsers: Simulated['serve'] = {
  authenticate: (token) => token!,
  view: (state, _, { version }) => {
    checkShape(state, version)
    return { till: state.till, shop: { currency: state.shop.currency } }
  },
  mayDispatch: () => true,
}

const usersWho = (pay: typeof till.paid, unit: number): NonNullable<Simulated['users']> =>
  Object.fromEntries(['ann', 'ben', 'cleo'].map((name) => [name, ({ dispatch, pick }) => dispatch(pay(unit * pick([1, 2, 5])!)).result()]))

export const tillOf = (seed: number) => (): Simulated => {
  const random = seeded(seed)
  const pages = { offline: random() < 0.7 }
  const serve = oneOf(random, [null, pages, { ...pages, ...withUsers }])
  return {
    ...present,
    ...(random() < 0.5 && { commandMigrations: { 2: inCents } }),
    ...(serve !== null && { serve }),
    activation: oneOf(random, ['automatic', 'manual'] as const),
    previous: { ...former, users: usersWho(formerTill.paid, 1) },
    users: usersWho(till.paid, 100),
    replica: (store) => [
      store.schedule('report', { everyMs: 1_000 }, ({ version }) => checkShape(store.getState(), version)),
      store.singleton('export', () => (checkShape(store.getState(), 2), NEVER), { since: 2 }),
    ],
    always: (state) => state.till.cents % 100 === 0,
  }
}
