import { outsideRequests } from '../base/asyncContext.js'
import { awaitableClose, type Close } from '../base/calls/awaitableClose.js'
import { disposing } from '../base/dispose.js'
import type { Protocol } from '../loop/router.js'
import type { States, UserStates } from '../loop/throughImmer.js'
import { Asks } from './options/asks.js'
import { callsOf } from './calls/calls.js'
import { clientSinks } from './calls/clientSinks.js'
import { closing } from './calls/closing.js'
import { configOf, type ServerConfig } from './contract/config.js'
import { yieldingFirstElection } from './lead/firstElection.js'
import { handOverOf } from './lead/handOver.js'
import { holdingOf } from './lead/holding.js'
import { Lifecycle } from './life/lifecycle.js'
import { machineSinks } from './machine/machineSinks.js'
import type { RaftOptions } from './options/options.js'
import type { Raft } from './contract/raftServer.js'
import { runRemoval } from './members/removal.js'
import { serverLoop } from './serverLoop.js'
import type { Locate } from './options/stateLocation.js'
import type { StopReason } from './life/stopReason.js'
import { views } from './views.js'
import type { Wiring } from './contract/wiring.js'

/** The two parts that a store does without. They are arguments, so that the bundle of its page lacks their code. */
interface Variant {
  /** Finds where the state machine keeps its state: in memory, or also on a disk of its own. */
  readonly locateState: Locate
  /** Makes the states that users get, for example frozen ones. */
  readonly statesForUsers: (states: States) => UserStates
}

/** Puts a server together. Each part is made from the parts above it, and nothing runs before `start()`. */
export const serverOf = <C, R>(options: RaftOptions<C, R>, wiring: Wiring, { locateState, statesForUsers }: Variant): Raft<C, R> => {
  const config = configOf(options, wiring)
  const machine = machineSinks(config, locateState)
  const handOver = handOverOf(config)
  const holding = holdingOf(config)
  const leaver = { ...config, work: config.observed.work, holding }
  const clients = clientSinks(config, { result$: machine.applied.result$, handOver, leaver })
  const removal = removalOf(config)
  const asks = asksOf(config)
  const protocols = [
    wiring.lags?.protocol,
    ...handOver.protocols,
    holding,
    machine.hung,
    removal,
    asks,
    yieldingFirstElection(config),
    ...(wiring.protocols ?? []),
  ]
  const states = statesForUsers(config.observed)
  const loop = serverLoop(config, { clients, machine, protocols, step: states.step ?? config.step })
  const lifecycle = new Lifecycle({
    observed: config.observed,
    origin: config.origin,
    scheduler: config.scheduler,
    storage: machine.storage,
    applied: machine.applied,
    loop,
  })
  const closer = closing(config, { clients, leaver, lifecycle })
  const calls = callsOf(config, { clients, asks, closer, lifecycle })
  const streams = views(config, { states, machine, clients, calls, lifecycle })
  const close = (): Close<StopReason> => {
    outsideRequests(closer.close)
    return awaitableClose(streams.stopped$, config.scheduler, [{ isAtDisk: () => lifecycle.isEnding }])
  }
  return {
    id: config.id,
    start: () => lifecycle.start(),
    close,
    ...disposing(close),
    kill: () => outsideRequests(() => lifecycle.kill()),
    snapshot: machine.snapshot,
    ...calls,
    ...streams,
  }
}

/** The groups of a host come and go by its plan, so their servers need no notice of a removal. */
const removalOf = <C, R>(config: ServerConfig<C, R>): Protocol | undefined => {
  const { id, options, observed } = config
  return options.group === undefined ? runRemoval(id, config, observed.onRejected) : undefined
}

/** Only a server with the option `answer` asks other members, and answers them. */
const asksOf = <C, R>({
  id,
  options: { answer, group },
  tuning,
  state$,
  wiring: { allAnswer = false },
}: ServerConfig<C, R>): Asks | undefined =>
  answer && new Asks({ id, answer, maxAsked: tuning.maxReads, server: () => state$.value, allAnswer, isOfHost: group !== undefined })
