import type { AppCommand, AppState, AppStore as StoreOf } from 'rxraft/store'
import { box } from './box.ts'

/** The one definition of the application, for servers, pages and tests. */
export const app = { slices: { box }, version: 1 }

export type State = AppState<typeof app>
export type CommandType = AppCommand<typeof app>['type']
export type AppStore = StoreOf<typeof app>
