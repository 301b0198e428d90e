import { map, type Observable, scan } from 'rxjs'
import { produced } from '../../../src/raft/immerStep.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from './run.js'

/** The streams that give whole states to the users of a server. */
export interface States {
  readonly state$: Observable<Server>
  readonly inspect$: Observable<Inspection>
}

/**
 * The same streams, with each state made by immer and frozen. That happens when the first subscriber gets the state, so
 * a state that no user sees costs nothing. All subscribers of both streams get the identical object for one state.
 */
export const throughImmer = ({ state$, inspect$ }: States): States => {
  const made = new WeakMap<Server, Server>()
  const shown = (earlier: Server | null, server: Server): Server => {
    let state = made.get(server)
    if (state === undefined) made.set(server, (state = produced(earlier ?? server, server)))
    return state
  }
  return {
    state$: state$.pipe(scan<Server, Server, null>(shown, null)),
    inspect$: inspect$.pipe(
      map(({ at, event, before, after, effects }) => ({ at, event, before: shown(null, before), after: shown(before, after), effects })),
    ),
  }
}

type Steps = States['inspect$']

const plain = new WeakMap<Steps, Steps>()

/** Notes the plain steps behind the `inspect$` of a server. */
export const withPlainSteps = <Shown extends Steps>(inspect$: Shown, plain$: Steps): Shown => {
  plain.set(inspect$, plain$)
  return inspect$
}

/** The same steps without the cost of immer, for a subscriber inside the library that changes no state. */
export const plainSteps = (inspect$: Steps): Steps => plain.get(inspect$) ?? inspect$
