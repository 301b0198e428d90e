import { merge, NEVER, type Observable, of, Subject, tap } from 'rxjs'
import type { Effect } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { logIndex, messageSeq, nodeId, term } from '../../src/raft/ids.js'
import type { Message } from '../../src/raft/messages.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Sink } from '../../streams/loop/sink.js'
import { electionTimer } from '../../streams/sinks/electionTimer.js'
import { flush } from '../../streams/sinks/flush.js'
import { heartbeat } from '../../streams/sinks/heartbeat.js'
import type { Operators } from '../../streams/testing/scenario/check.js'
import type { GivenRows } from '../../streams/testing/scenario/streams.js'
import { after, newServer, persistedEvent, started, timedOut as timesOut } from '../servers.js'
import { milliseconds } from './words.js'

/** A timer, whose `effects` arm it. With the row `again`, each of its events arms it once more. */
const timer = (sink: Sink, { hot, text }: GivenRows, arm: Effect): { readonly events: Observable<RaftEvent> } => {
  const effect$ = hot<Effect>('effects')
  if (text('again') === undefined) return { events: sink(effect$, NEVER) }
  const again$ = new Subject<Effect>()
  return { events: sink(merge(effect$, again$), NEVER).pipe(tap(() => again$.next(arm))) }
}

const armed = (generation: number): Effect => ({ _tag: 'ArmElectionTimer', generation })
const timedOut = (generation: number): RaftEvent => ({ _tag: 'ElectionTimedOut', generation })
const paced = (generation: number): Effect => ({ _tag: 'ArmHeartbeat', generation })
const due = (generation: number): RaftEvent => ({ _tag: 'HeartbeatDue', generation })

const received = (message: Message): RaftEvent => ({ _tag: 'Received', message })
const reply = { from: nodeId('n2'), to: nodeId('n1'), term: term(1) }
const voted = received({ _tag: 'RequestVoteReply', ...reply, re: messageSeq(1), voteGranted: true })
const matched = received({
  _tag: 'AppendEntriesReply',
  ...reply,
  re: messageSeq(2),
  success: true,
  matchIndex: logIndex(1),
  conflict: null,
})
const proposed: RaftEvent = { _tag: 'Proposed', request: 1, commands: [new Uint8Array(1)] }

/** A leader with unsent entries for its follower. */
const busy = after(newServer('n1', ['n1', 'n2']), started, timesOut(1), persistedEvent(1), voted, { _tag: 'Flush' }, matched, proposed)
/** The same leader after it has sent them. */
const idle = after(busy, { _tag: 'Flush' })

const scheduled: Effect = { _tag: 'ScheduleFlush' }

/** Operators that wait for a time. */
export const timers: Operators = {
  electionTimer: {
    values: { a: armed(1), b: armed(2), c: armed(3), A: timedOut(1), B: timedOut(2), C: timedOut(3), x: paced(1) },
    run: (given) => {
      const [min = 5, max = 9] = milliseconds(given.text('between') ?? '5ms 9ms')
      const drawsMs = [...milliseconds(given.text('timeout') ?? `${min}ms`)]
      const random = (): number => {
        const ms = drawsMs.length > 1 ? drawsMs.shift()! : drawsMs[0]!
        if (Number.isNaN(ms)) throw new Error('no entropy')
        return (ms - min + 0.5) / (max - min + 1)
      }
      const priority = Number(given.text('priority') ?? 100)
      return timer(electionTimer({ timeoutMs: { min, max }, priority, random, scheduler: given.scheduler }), given, armed(1))
    },
  },
  heartbeat: {
    values: { a: paced(1), b: paced(2), A: due(1), B: due(2), x: armed(1) },
    run: (given) => {
      const isTogether = given.text('together') !== undefined
      return timer(heartbeat({ heartbeatMs: 4, scheduler: given.scheduler, isTogether }), given, paced(1))
    },
  },
  flush: {
    values: { p: scheduled, c: scheduled, x: paced(1), b: busy, i: idle, F: { _tag: 'Flush' } },
    run: ({ hot, text, scheduler }) => {
      const [commitNoticeMs = 0] = milliseconds(text('commits wait') ?? '0ms')
      const state$ = text('leader') === undefined ? of(idle) : hot<Server>('leader')
      return { events: flush({ commitNoticeMs, scheduler })(hot<Effect>('effects'), state$) }
    },
  },
}
