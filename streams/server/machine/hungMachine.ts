import { EMPTY, filter, ignoreElements, interval, map, repeat, Subject, switchMap, take, takeWhile, tap } from 'rxjs'
import { checkEveryMs, hungMachineProtocol } from '../../../src/raft/beside/hungMachine.js'
import type { Condition } from '../../../src/raft/conditions.js'
import { changesOf } from '../../base/rx/hotInternals.js'
import type { Protocol } from '../../loop/router.js'
import { type Sink, sinkOf } from '../../loop/sink.js'
import { runProtocol } from '../life/runProtocol.js'
import type { ServerContext } from '../contract/wiring.js'

export interface HungMachineWatch extends Protocol {
  readonly sink: Sink
}

/** Reports a state machine that has stopped answering, and finds the voters that got further. */
export const watchHungMachine = (context: ServerContext): HungMachineWatch => {
  const { state$: latest$, conditions, scheduler, warn } = context
  const condition$ = new Subject<Condition | null>()
  const machine = runProtocol(hungMachineProtocol, context, (effect) => {
    if (effect._tag === 'SetCondition') condition$.next(effect.condition)
    else warn(effect.message)
  })
  conditions.follow(condition$)

  // Neither stream follows each state while the machine answers. So a busy server pays nothing for each command.
  condition$
    .pipe(
      changesOf((condition) => condition !== null),
      switchMap((isHung) => (isHung ? latest$ : EMPTY)),
    )
    .subscribe(() => machine.dispatch({ _tag: 'Moved' }))
  const sink = sinkOf([], (_, state$) =>
    state$.pipe(
      filter((server) => server.lastApplied < server.applyingIndex),
      take(1),
      map(({ lastApplied }) => lastApplied), // `switchMap` would keep the whole state, and so a log that was dropped.
      // eslint-disable-next-line rxjs-x/no-ignored-takewhile-value -- the state is polled, so that steps cost nothing
      switchMap((lastApplied) => interval(checkEveryMs, scheduler).pipe(takeWhile(() => latest$.value!.lastApplied === lastApplied))),
      tap((before) => machine.dispatch({ _tag: 'Checked', before })),
      repeat(),
      ignoreElements(),
    ),
  )
  return { ...machine, sink }
}
