import {
  endWith,
  filter,
  ignoreElements,
  interval,
  map,
  type Observable,
  repeat,
  scan,
  type SchedulerLike,
  startWith,
  Subject,
  switchMap,
  take,
  takeUntil,
  takeWhile,
  tap,
} from 'rxjs'
import type { Condition } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { noticeIn, noticeTo } from '../../../src/raft/notices.js'
import { versionOf, voterSets } from '../../../src/raft/state/configuration.js'
import { leaderOf, leads, type Server } from '../../../src/raft/state/server.js'
import { allows } from '../../../src/raft/state/version.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import type { Beside } from '../loop/sources.js'
import type { Network } from '../network/network.js'
import type { Warn } from './warnings.js'

/*
 * Not in the paper: a leader whose state machine hangs still sends heartbeats, so no election replaces it. It must not
 * simply step down, because the same entry may hang every server. So it sends its lastApplied to a voter, which
 * returns that notice only if it has applied more.
 *
 *   checks    -c-c-c-c-c-c-c---     lastApplied has not moved
 *   condition -----h-----------
 *   warning   -----------w-----
 *   notices   -----------2-3---     to one voter after the other, since some cannot take over
 *   transfer  --------------3--     n3 has returned its notice
 */

const checkEveryMs = 5_000
/** Checks are counted in place of the time, so that a pause of the whole process does not look like a hang. */
const checksBefore = { condition: 2, warning: 5 }

export interface HungMachineWatch extends Beside {
  readonly sink: Sink
  /** The voters that have returned the notice are its `successors`. */
  readonly condition$: Observable<Condition | null>
  /** Emits a voter each time that it returns the notice. */
  readonly successor$: Observable<NodeId>
}

/** Reports a state machine that has stopped answering, and finds the voters that got further. */
export const watchHungMachine = (
  latest$: Observable<Server> & { readonly value: Server | null },
  network: Pick<Network, 'carriesAsk'>,
  scheduler: SchedulerLike,
  warn: Warn,
): HungMachineWatch => {
  const message$ = new Subject<Message>()
  const successor$ = new Subject<NodeId>()
  /** Emits `lastApplied` when the machine counts as hung. */
  const hung$ = new Subject<number>()

  const send = (server: Server, to: NodeId, lastApplied: number): void => {
    if (network.carriesAsk === true && allows(versionOf(server.log.configuration), 'notices'))
      message$.next(noticeTo(server, to, { _tag: 'Hung', lastApplied }))
  }
  const report = (check: number): void => {
    const server = latest$.value!
    if (check === checksBefore.condition) hung$.next(server.lastApplied)
    if (check === checksBefore.warning) warn(warningOf(server.lastApplied))
    if (check < checksBefore.warning || !leads(server)) return
    const voters = server.role.followers.filter(({ id }) => voterSets(server.log.configuration).flat().includes(id))
    if (voters.length > 0) send(server, voters[check % voters.length]!.id, server.lastApplied)
  }
  const whileHungAfter = (index: number): Observable<Condition | null> =>
    successor$.pipe(
      scan((successors: ReadonlyArray<NodeId>, id) => [...new Set([...successors, id])], []),
      startWith([]),
      map((successors) => conditionOf(index, successors)),
      takeUntil(latest$.pipe(filter(({ lastApplied }) => lastApplied !== index))),
      endWith(null),
    )

  return {
    message$,
    successor$,
    condition$: hung$.pipe(switchMap(whileHungAfter)),
    // While its timer runs, the sink does not follow the state. So a busy server pays nothing for each command.
    sink: sinkOf([], (_, state$) =>
      state$.pipe(
        filter((server) => server.lastApplied < server.applyingIndex),
        take(1),
        map(({ lastApplied }) => lastApplied), // `switchMap` would keep the whole state, and so a log that was dropped.
        // eslint-disable-next-line rxjs-x/no-ignored-takewhile-value -- the state is polled, so that steps cost nothing
        switchMap((lastApplied) => interval(checkEveryMs, scheduler).pipe(takeWhile(() => latest$.value!.lastApplied === lastApplied))),
        tap(report),
        repeat(),
        ignoreElements(),
      ),
    ),
    takes: (event) => {
      if (event._tag !== 'Received') return false
      const notice = noticeIn(event.message)
      if (notice?._tag !== 'Hung') return false
      const { from, term } = event.message
      const server = latest$.value!
      const hangsAfter = notice.lastApplied
      if (term !== server.currentTerm) return true
      if (from === leaderOf(server) && server.lastApplied > hangsAfter) send(server, from, hangsAfter)
      if (leads(server) && server.lastApplied === hangsAfter) successor$.next(from)
      return true
    },
  }
}

const warningOf = (lastApplied: number): string =>
  `The state machine has not answered for index ${lastApplied + 1} in 30 seconds. If it hangs, restart the server.`

const conditionOf = (lastApplied: number, successors: ReadonlyArray<NodeId>): Condition => ({
  _tag: 'HungStateMachine',
  message:
    `The state machine has not answered for index ${lastApplied + 1} in 15 seconds or more. ` +
    'Wait if it reads a large snapshot or runs a migration. Otherwise restart the server.',
  successors,
})
