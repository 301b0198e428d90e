import { describe, it } from '@jest/globals'
import { connectable, merge, mergeMap, NEVER, of } from 'rxjs'
import type { Effect } from '../src/raft/effect.js'
import type { RaftEvent } from '../src/raft/event.js'
import { logIndex } from '../src/raft/ids.js'
import type { Server } from '../src/raft/state/server.js'
import { reads } from '../streams/sinks/reads.js'
import { marblesWith } from './marblesWith.js'
import { newServer } from './servers.js'

const marbles = marblesWith(it)

const idle = newServer('n1')
const states = { 3: { ...idle, lastApplied: logIndex(3) } satisfies Server }
const confirmed = (request: number): Effect => ({ _tag: 'ReadConfirmed', request, index: logIndex(3) })
const refused: Effect = { _tag: 'ReadRefused', request: 1, refusal: { _tag: 'NotLeader', leader: null } }
const effects = { 1: confirmed(1), 2: confirmed(2), r: refused }
const requested = (request: number): RaftEvent => ({ _tag: 'ReadRequested', request })
const events = { 1: requested(1), 2: requested(2) }
const values = Object.fromEntries(['a', 'b', 'c', 'd'].map((value) => [value, { _tag: 'Read', index: 3, value }]))

describe('reads', () => {
  marbles('one request at a time, and answers once the state machine has applied enough', ({ hot, scheduler, expectObservable }) => {
    const read = '       --(ab)--c--d-------------'
    const requests = '   --1----------2-----------'
    const confirms = '   -------------1--------2--'
    const lastApplied = '----------------3--------'
    const answers = '    ----------------(ab)--(cd)'
    const readers = reads({ scheduler, maxReads: 9 })
    const state$ = merge(of(idle), hot(lastApplied, states))
    expectObservable(readers.sink(hot(confirms, effects), state$)).toBe(requests, events)
    const answer$ = connectable(hot(read).pipe(mergeMap((value) => readers.read(() => value))))
    answer$.connect()
    expectObservable(answer$).toBe(answers, values)
  })

  marbles('all readers of the request hear of a refusal', ({ hot, scheduler, expectObservable }) => {
    const read = '    --a--b---'
    const requests = '--1---2--'
    const refuses = ' ------r--'
    const answers = ' ------s--'
    const readers = reads({ scheduler, maxReads: 9 })
    expectObservable(readers.sink(hot(refuses, effects), of(idle))).toBe(requests, events)
    const answer$ = connectable(hot(read).pipe(mergeMap((value) => readers.read(() => value).progress$)))
    answer$.connect()
    expectObservable(answer$).toBe(answers, { s: refused.refusal })
  })

  marbles('is silent without a reader', ({ cold, scheduler, expectObservable }) => {
    expectObservable(reads({ scheduler, maxReads: 9 }).sink(cold<Effect>('---'), of(idle))).toBe('---')
  })

  marbles('passes an error of its effects on', ({ hot, scheduler, expectObservable }) => {
    expectObservable(reads({ scheduler, maxReads: 9 }).sink(hot('--r-#', effects), of(idle))).toBe('----#')
  })

  marbles('unsubscribing cancels the next turn', ({ hot, scheduler, expectObservable, expectSubscriptions }) => {
    const readers = reads({ scheduler, maxReads: 9 })
    const effect$ = hot('--r-r-', effects)
    const subscribed = ' ^---!'
    expectObservable(readers.sink(effect$, merge(of(idle), NEVER)), subscribed).toBe('-')
    expectSubscriptions(effect$.subscriptions).toBe(subscribed)
    scheduler.schedule(() => {
      readers.read(() => 'a')
    }, 4)
  })
})
