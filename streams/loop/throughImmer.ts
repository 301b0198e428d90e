import { map, type MonoTypeOperatorFunction, type Observable, tap } from 'rxjs'
import { frozen, immerStep } from '../../src/raft/immerStep.js'
import { checkedStep } from '../../src/raft/invariants.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Inspection } from './run.js'

/** The streams that give whole states to the users of a server. */
export interface States {
  readonly state$: Observable<Server>
  readonly inspect$: Observable<Inspection>
}

/** The streams that users get, and the step that makes their states. */
export interface UserStates extends States {
  /** Default: the step of the server's options. */
  readonly step?: typeof checkedStep
}

/**
 * immer makes each new state while a user subscribes to `state$` or `inspect$`. Otherwise the same rules write to a
 * plain copy, which is faster. A subscriber may come at any step, so the streams freeze a plain copy that it gets.
 */
export const throughImmer = ({ state$, inspect$ }: States): UserStates => {
  let subscribers = 0
  const counted = <T>(): MonoTypeOperatorFunction<T> => tap({ subscribe: () => subscribers++, finalize: () => subscribers-- })
  return {
    step: (server, event, at) => (subscribers > 0 ? immerStep(server, event, at) : checkedStep(server, event, at)),
    state$: state$.pipe(counted(), map(frozen)),
    inspect$: inspect$.pipe(counted(), tap(freezeStates)),
  }
}

const freezeStates = ({ before, after }: Inspection): void => {
  frozen(before)
  frozen(after)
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
