import { defer, merge, type Observable, startWith } from 'rxjs'
import type { RaftEvent } from '../../src/raft/event.js'
import { checkNames } from '../../src/options/names.js'
import { outsideRequests, within } from '../base/asyncContext.js'
import { router } from './router.js'
import { Routing } from './routing.js'
import { type Inspection, run, type RunOptions } from './run.js'
import type { Sink } from './sink.js'
import { fromNetwork, fromSinks, fromStorage, type NetworkSink, type StorageSink } from './sources.js'

/** These sinks stand around the loop. Each sink gets the effects that it takes, and answers with events. */
export interface RaftSinks extends NetworkSink, StorageSink, Pick<RunOptions, 'scheduler' | 'maxEffectsPerTurn' | 'step'> {
  /** The election timer and the heartbeat. */
  readonly timers?: ReadonlyArray<Sink>
  /** The sinks of the clients' commands, and any others. */
  readonly sinks: ReadonlyArray<Sink>
  /** The sinks that apply commands and take snapshots. */
  readonly stateMachine?: ReadonlyArray<Sink>
}

/**
 * Makes a server as one cold Observable, which emits every step. Timers, messages and commands are merged, and go
 * through a pure step. The effects of each step go to the sinks, and their answers are the next events. Subscribing
 * starts the server from `initial`, and unsubscribing kills the server.
 *
 * @example
 * const names = (initial: Server, sinks: RaftSinks): Observable<string> =>
 *   raft(initial, sinks).pipe(map(({ event }) => event._tag)) // Started, then all that happens
 */
export const raft = (initial: RunOptions['initial'], sinks: RaftSinks): Observable<Inspection> => {
  checkNames(sinks, [
    'timers',
    'sinks',
    'stateMachine',
    'network',
    'protocols',
    'user',
    'rejected',
    'storage',
    'maxEffectsPerTurn',
    'scheduler',
    'step',
  ])
  const { scheduler, maxEffectsPerTurn, step } = sinks
  return defer(() => {
    const routing = new Routing(initial, sinks.rejected)

    const timer$ = fromSinks(routing, sinks.timers)
    const inbound$ = fromNetwork(routing, sinks).pipe(router(routing.state$, sinks.protocols))
    const command$ = fromSinks(routing, sinks.sinks)
    const persisted$ = fromStorage(routing, sinks)
    const applied$ = fromSinks(routing, sinks.stateMachine)

    return merge(timer$, inbound$, command$, persisted$, applied$).pipe(
      startWith<RaftEvent>({ _tag: 'Started' }),
      within(outsideRequests),
      run({
        scheduler,
        maxEffectsPerTurn,
        ...(step && { step }),
        initial: routing.initial,
        moved: routing.moved,
        perform: routing.perform,
      }),
    )
  })
}
