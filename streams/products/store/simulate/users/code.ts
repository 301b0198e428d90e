import { RootReducer } from '../../../../../src/products/store/reduce/rootReducer.js'
import type { AnyApp } from '../application.js'

/** The code that runs at a user: that of the page and of the visits. */
export interface UserCode extends Pick<AnyApp, 'slices' | 'users' | 'page'> {
  readonly rootReducer: RootReducer
  /** The version that it names. Undefined if both releases have the same code there, and no page needs one. */
  readonly version: number | undefined
  readonly isPrevious: boolean
}

/** Gives the code that users get from a release of this version. */
export const userCodes = (app: AnyApp): ((version: number | undefined) => UserCode) => {
  const { previous, serve, version: newest = 1 } = app
  const namesVersion = previous?.users !== undefined || (serve !== undefined && newest > 1)
  const own: UserCode = { ...app, rootReducer: new RootReducer(app.slices), version: namesVersion ? newest : undefined, isPrevious: false }
  if (previous === undefined || !namesVersion) return () => own
  const code = previous.users === undefined ? app : previous
  const former: UserCode = { ...code, rootReducer: new RootReducer(code.slices), version: previous.version ?? 1, isPrevious: true }
  return (version = 1) => (version === own.version ? own : former)
}
