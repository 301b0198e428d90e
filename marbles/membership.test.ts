import { describe, it } from '@jest/globals'
import { type Observable, of, ReplaySubject } from 'rxjs'
import type { Effect } from '../src/raft/effect.js'
import type { RaftEvent } from '../src/raft/event.js'
import { logIndex, messageSeq, nodeId, term, writeSeq } from '../src/raft/ids.js'
import { type Simple, votersOnly } from '../src/raft/state/configuration.js'
import type { Server } from '../src/raft/state/server.js'
import { membership } from '../streams/sinks/membership.js'
import type { MembershipProgress } from '../streams/sinks/membershipProgress.js'
import { marblesWith } from './marblesWith.js'
import { after, newServer, started, timedOut } from './servers.js'

const marbles = marblesWith(it)

const n4 = nodeId('n4')
const onDisk = (server: Server): RaftEvent => ({ _tag: 'Persisted', seq: writeSeq(server.writeProgress.written) })
const stored = (server: Server): Server => after(server, onDisk(server))
const requested = (change: object): RaftEvent => ({ _tag: 'MembershipRequested', request: 1, change })
const adding = requested({ add: [{ id: n4 }], remove: [] })
const promoting = requested({ promote: [n4], demote: [], remove: [], move: [] })
const acknowledged = (server: Server): RaftEvent => ({
  _tag: 'Received',
  message: {
    _tag: 'AppendEntriesReply',
    from: n4,
    to: nodeId('n1'),
    re: messageSeq(server.counters.messages),
    term: term(1),
    success: true,
    matchIndex: server.log.lastIndex,
    conflict: null,
  },
})

/** n1 leads alone, adds n4, and promotes it when it has the log. */
const leads = stored(after(newServer('n1'), started, timedOut(1), { _tag: 'Persisted', seq: writeSeq(1) }))
const appended = after(leads, adding, { _tag: 'Flush' })
const added = stored(appended)
const caughtUp = after(added, acknowledged(added))
const promoted = stored(after(caughtUp, promoting, { _tag: 'Flush' }))
const done = after(promoted, acknowledged(promoted))
const states = { l: leads, a: appended, A: added, u: caughtUp, b: promoted, C: done }

const withLearner: Simple = { ...votersOnly([nodeId('n1')]), learners: [{ id: n4, incarnation: null }] }
const withVoter = votersOnly([nodeId('n1'), n4])
const entry = (index: number, configuration: Simple): Effect => ({
  _tag: 'ConfigurationAppended',
  request: 1,
  term: term(1),
  index: logIndex(index),
  configuration,
})
const effects = { e: entry(2, withLearner), f: entry(3, withVoter) }
const [two, three] = [logIndex(2), logIndex(3)]
const stages: Readonly<Record<string, MembershipProgress>> = {
  A: { _tag: 'Added', ids: [n4], index: two },
  c: { _tag: 'CatchingUp', id: n4, matchIndex: logIndex(0), lastIndex: two },
  d: { _tag: 'CatchingUp', id: n4, matchIndex: two, lastIndex: two },
  u: { _tag: 'CaughtUp', ids: [n4] },
  C: { _tag: 'Committed', index: three, configuration: withVoter },
  n: { _tag: 'NotLeader', leader: null },
  l: { _tag: 'NotCaughtUp', id: n4, matchIndex: logIndex(0), lastIndex: two },
  i: { _tag: 'Indeterminate', index: two },
}
const add = { add: [{ id: n4 }] }

/** The states as a sink gets them: each subscription begins with the present one. */
const replayed = (state$: Observable<Server>): Observable<Server> => {
  const latest$ = new ReplaySubject<Server>(1)
  state$.subscribe(latest$)
  return latest$
}

describe('membership', () => {
  marbles('a new server is added, catches up and is promoted', ({ hot, scheduler, expectObservable }) => {
    const request = '--r-------------------'
    const state = '  l--a-A----u----b-C----'
    const effect = ' ---e-----------f------'
    const event = '  --m-------p-----------'
    const reported = '   -----(Ac)-(du)---(C|)-'
    const operators = membership({ scheduler, catchUpTimeoutMs: 50 })
    const state$ = replayed(hot(state, states))
    expectObservable(operators.sink(hot(effect, effects), state$)).toBe(event, { m: adding, p: promoting })
    hot(request).subscribe(() => expectObservable(operators.changeMembership(add).progress$).toBe(reported, stages))
  })

  marbles('gives up when a new server receives nothing for too long', ({ hot, scheduler, expectObservable }) => {
    const operators = membership({ scheduler, catchUpTimeoutMs: 6 })
    operators.sink(hot('---e-----', effects), replayed(hot('l--a-A---', states))).subscribe()
    hot('--r------').subscribe(() => expectObservable(operators.changeMembership(add).progress$).toBe('-----(Ac)--(l|)', stages))
  })

  marbles('a server that stops does not know the fate of the entry', ({ hot, scheduler, expectObservable }) => {
    const operators = membership({ scheduler, catchUpTimeoutMs: 6 })
    const running = operators.sink(hot('---e-----', effects), replayed(hot('l--a-----', states))).subscribe()
    hot('--r------').subscribe(() => expectObservable(operators.changeMembership(add).progress$).toBe('------(i|)', stages))
    scheduler.schedule(() => running.unsubscribe(), 6)
  })

  marbles('a server that does not run or does not lead refuses', ({ hot, scheduler, expectObservable }) => {
    const operators = membership({ scheduler, catchUpTimeoutMs: 6 })
    expectObservable(operators.changeMembership(add).progress$).toBe('(n|)', stages)
    operators.sink(hot<Effect>('-'), of(newServer('n1'))).subscribe()
    expectObservable(operators.changeMembership(add).progress$).toBe('(n|)', stages)
  })

  marbles('is silent without requests; ends by an error of its effects', ({ hot, scheduler, expectObservable }) => {
    const operators = membership({ scheduler, catchUpTimeoutMs: 6 })
    expectObservable(operators.sink(hot<Effect>('--#'), of(leads))).toBe('--#')
  })
})
