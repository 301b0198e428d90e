import { filter, ignoreElements, interval, map, repeat, type SchedulerLike, skip, Subject, switchMap, take, takeWhile, tap } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { versionOf } from '../../../src/raft/state/configuration.js'
import { leaderOf, leads, type Server } from '../../../src/raft/state/server.js'
import { allows } from '../../../src/raft/state/version.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import type { Beside } from '../loop/sources.js'
import type { Network } from '../network/network.js'
import { isNotice, notice, numberIn, withNumber } from './notice.js'
import type { Warn } from './warnings.js'

/*
 * Not in the paper: a leader whose state machine hangs still sends heartbeats, so no election replaces it. It must not
 * simply step down, because the same entry may hang every server. So it sends its lastApplied to a follower, which
 * returns that notice only if it has applied more.
 *
 *   checks    -c-c-c-c-c-c-c---     lastApplied has not moved
 *   warning   -----------w-----
 *   notices   -----------2-3---     to one follower after the other, since some cannot take over
 *   transfer  --------------3--     n3 has returned its notice
 */

const checkEveryMs = 5_000
/** Checks are counted in place of the time, so that a pause of the whole process does not look like a hang. */
const toleratedChecks = 5
const noticeBytes = 9

/** Reports a state machine that has stopped answering, and lets its leader hand over to a voter that got further. */
export const watchHungMachine = (
  latest: { readonly value: Server | null },
  network: Pick<Network, 'carriesAsk'>,
  scheduler: SchedulerLike,
  warn: Warn,
  transfer: (to: NodeId) => unknown,
): Beside & { readonly sink: Sink } => {
  const message$ = new Subject<Message>()

  const send = (server: Server, to: NodeId, data: Uint8Array): void => {
    if (network.carriesAsk === true && allows(versionOf(server.log.configuration), 'notices')) message$.next(notice(server, to, data))
  }
  const report = (check: number): void => {
    const server = latest.value!
    if (check === toleratedChecks)
      warn(`The state machine has not answered for index ${server.lastApplied + 1} in 30 seconds. If it hangs, restart the server.`)
    if (!leads(server) || server.role.followers.length === 0) return
    send(server, server.role.followers[check % server.role.followers.length]!.id, withNumber(server.lastApplied, noticeBytes))
  }

  return {
    message$,
    // While its timer runs, the sink does not follow the state. So a busy server pays nothing for each command.
    sink: sinkOf([], (_, state$) =>
      state$.pipe(
        filter((server) => server.lastApplied < server.applyingIndex),
        take(1),
        map(({ lastApplied }) => lastApplied), // `switchMap` would keep the whole state, and so a log that was dropped.
        // eslint-disable-next-line rxjs-x/no-ignored-takewhile-value -- the state is polled, so that steps cost nothing
        switchMap((lastApplied) => interval(checkEveryMs, scheduler).pipe(takeWhile(() => latest.value!.lastApplied === lastApplied))),
        skip(toleratedChecks),
        tap(report),
        repeat(),
        ignoreElements(),
      ),
    ),
    takes: (event) => {
      if (event._tag !== 'Received') return false
      const { message } = event
      if (!isNotice(message) || message.data.length !== noticeBytes) return false
      const { from, term, data } = message
      const server = latest.value!
      const hangsAfter = numberIn(data)
      if (term !== server.currentTerm) return true
      if (from === leaderOf(server) && server.lastApplied > hangsAfter) send(server, from, data)
      if (leads(server) && server.lastApplied === hangsAfter) transfer(from)
      return true
    },
  }
}
