import * as t from 'io-ts'
import { type App, type AppState, type CommandMigration, migration, slice } from '../../streams/store.js'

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
