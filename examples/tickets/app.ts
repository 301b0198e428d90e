import type { CommandTypeOf, Migration, StateOf, Store } from 'rxraft/store'
import { box } from './box.js'

/** `migrations[n]` turns the state of version `n - 1` into that of version `n`. */
const migrations: Record<number, Migration> = {}

/** The one definition of the application, for servers, pages and tests. */
export const app = { slices: { box }, version: 1, migrations }

export type State = StateOf<typeof app.slices>
export type CommandType = CommandTypeOf<typeof app.slices>
export type AppStore = Store<State, CommandType>
