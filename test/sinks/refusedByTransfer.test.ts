import { expect, it } from '@jest/globals'
import { BehaviorSubject, NEVER, Subject } from 'rxjs'
import type { Effect } from '../../src/raft/effect.js'
import { nodeId } from '../../src/raft/ids.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { proposals } from '../../streams/sinks/proposals.js'
import { after, appendEntries, follower, received } from '../raft/servers.js'
import { seen } from '../server/cluster.js'

it('a forwarded command that a planned transfer refuses waits and is sent again, but only once', () => {
  const scheduler = new VirtualScheduler()
  let isPaused = false
  const forwarding = { forwards: { maxCommands: 9, maxBytes: 99 }, leaderWaitMs: 1_000, isLeaderClosing: () => isPaused }
  const clients = proposals({ scheduler, maxProposals: 9, maxCommandBytes: 9, result$: NEVER, ...forwarding })
  const effect$ = new Subject<Effect>()
  const state$ = new BehaviorSubject(after(follower(), received(appendEntries({}))))
  const batches = seen(clients.sink(effect$, state$))
  const refuse = (request: number): void => {
    scheduler.runUntil(scheduler.now() + 1)
    isPaused = true
    effect$.next({ _tag: 'Refused', request, appended: 0, refusal: { _tag: 'Transferring', to: nodeId('n3') } })
    scheduler.runUntil(scheduler.now() + 1)
  }

  const ends = seen(clients.propose(Uint8Array.of(1)), ({ _tag }) => _tag)
  refuse(1)
  expect([ends, batches.length]).toEqual([[], 1])
  isPaused = false
  state$.next(state$.value)
  refuse(2)
  expect([ends, batches.length]).toEqual([['Transferring', '|'], 2])
})
