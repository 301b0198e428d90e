import { describe, it } from '@jest/globals'
import { map, merge, NEVER, of, Subject } from 'rxjs'
import type { Effect } from '../src/raft/effect.js'
import type { RaftEvent } from '../src/raft/event.js'
import { logIndex, nodeId, term } from '../src/raft/ids.js'
import { Follower } from '../src/raft/state/role.js'
import type { Server } from '../src/raft/state/server.js'
import { applied, type Result } from '../streams/sinks/applied.js'
import { electionTimer } from '../streams/sinks/electionTimer.js'
import type { ProposalEvent } from '../streams/sinks/proposal.js'
import { proposals, type ProposalsOptions } from '../streams/sinks/proposals.js'
import { raft } from '../streams/loop/raft.js'
import { marblesWith } from './marblesWith.js'
import { newServer } from './servers.js'

const marbles = marblesWith(it)

const options = (scheduler: ProposalsOptions['scheduler'], different: Partial<ProposalsOptions> = {}): ProposalsOptions => ({
  scheduler,
  maxProposals: 9,
  maxCommandBytes: 9,
  result$: NEVER,
  ...different,
})

const bytes = (text: string): Uint8Array => Uint8Array.from(text, (c) => c.charCodeAt(0))
const proposed = (request: number, text: string): RaftEvent => ({ _tag: 'Proposed', request, commands: Array.from(text, bytes) })
const state$ = of(newServer('n1'))
/** n1 in term 1, as a follower of that leader. */
const followerOf = (leader: string): Server => ({ ...newServer('n1'), currentTerm: term(1), role: new Follower(nodeId(leader)) })
const appended = (request: number, firstIndex: number, count: number): Effect => ({
  _tag: 'Appended',
  request,
  term: term(1),
  firstIndex: logIndex(firstIndex),
  count,
})

describe('proposals', () => {
  const refused: Effect = { _tag: 'Refused', request: 9, appended: 0, refusal: { _tag: 'NotLeader', leader: null } }

  marbles('all proposals of a turn are one batch', ({ hot, scheduler, expectObservable }) => {
    const propose = '--(abc)---d--'
    const events = ' --p-------q--'
    const clients = proposals(options(scheduler))
    expectObservable(clients.sink(NEVER, state$)).toBe(events, { p: proposed(1, 'abc'), q: proposed(2, 'd') })
    hot(propose).subscribe((command) => void clients.propose(bytes(command)))
  })

  const forwards = { maxCommands: 9, maxBytes: 9 }
  const following$ = merge(of(followerOf('n2')), NEVER)

  marbles('a follower has one batch in flight, and gathers the next meanwhile', ({ hot, scheduler, expectObservable }) => {
    const propose = '--(ab)--c--d-------'
    const events = ' --p---------q------'
    const answers = '------------A-----B'
    const clients = proposals(options(scheduler, { forwards }))
    const answer$ = hot(answers, { A: appended(1, 2, 2), B: appended(2, 4, 2) })
    expectObservable(clients.sink(answer$, following$)).toBe(events, { p: proposed(1, 'ab'), q: proposed(2, 'cd') })
    hot(propose).subscribe((command) => void clients.propose(bytes(command)))
  })

  marbles('a follower may apply a command before the leader says where it stands', ({ hot, scheduler, expectObservable }) => {
    const results = '-----r--'
    const answers = '-------A'
    const progress = '  -------(aci|)'
    const result$ = hot<Result<string>>(results, { r: { _tag: 'Applied', index: logIndex(2), term: term(1), result: 'X' } })
    const clients = proposals<string>({ ...options(scheduler), result$, forwards })
    clients.sink(hot(answers, { A: appended(1, 2, 1) }), following$).subscribe()
    expectObservable(clients.propose(bytes('x'))).toBe(progress, {
      a: { _tag: 'Appended', index: 2, term: 1 },
      c: { _tag: 'Committed', index: 2 },
      i: { _tag: 'Applied', index: 2, result: 'X' },
    })
  })

  marbles('of a command inside a snapshot the result is unknown', ({ hot, scheduler, expectObservable }) => {
    const results = '-----r--'
    const answers = '-------A'
    const progress = '  -------(au|)'
    const result$ = hot<Result<string>>(results, { r: { _tag: 'Restored', index: logIndex(2) } })
    const clients = proposals<string>({ ...options(scheduler), result$, forwards })
    clients.sink(hot(answers, { A: appended(1, 2, 1) }), following$).subscribe()
    expectObservable(clients.propose(bytes('x'))).toBe(progress, {
      a: { _tag: 'Appended', index: 2, term: 1 },
      u: { _tag: 'Indeterminate', index: 2 },
    })
  })

  marbles('without an answer of the leader the outcome is unknown', ({ hot, scheduler, expectObservable }) => {
    const answers = '-------U'
    const progress = '  -------(u|)'
    const clients = proposals(options(scheduler, { forwards }))
    clients.sink(hot(answers, { U: { _tag: 'Unanswered', request: 1 } }), following$).subscribe()
    expectObservable(clients.propose(bytes('x'))).toBe(progress, { u: { _tag: 'Indeterminate', index: null } })
  })

  marbles('is silent where no client proposes', ({ cold, scheduler, expectObservable }) => {
    expectObservable(proposals(options(scheduler)).sink(cold<Effect>('---'), state$)).toBe('---')
  })

  marbles('passes an error of its effects on', ({ hot, scheduler, expectObservable }) => {
    expectObservable(proposals(options(scheduler)).sink(hot('--f-#', { f: refused }), state$)).toBe('----#')
  })

  marbles('unsubscribing cancels the next turn', ({ hot, scheduler, expectObservable, expectSubscriptions }) => {
    const clients = proposals(options(scheduler))
    const effect$ = hot('--f-f-', { f: refused })
    const subscribed = ' ^---!'
    expectObservable(clients.sink(effect$, state$), subscribed).toBe('-')
    expectSubscriptions(effect$.subscriptions).toBe(subscribed)
    scheduler.schedule(() => {
      clients.propose(bytes('a'))
    }, 4)
  })

  marbles('reports the progress of a command: appended, committed when it is on disk, applied', ({ cold, scheduler, expectObservable }) => {
    const disk = ' --|'
    const progress = '----------a-(ci|)'
    const machine = applied<Uint8Array, string>({
      stateMachine: map(({ index, command }) => ({ index, result: `${command.length} bytes` })),
      decode: (command) => command,
      scheduler,
      maxAppliesPerTurn: 9,
    })
    const clients = proposals<string>({ scheduler, maxProposals: 9, maxCommandBytes: 9, result$: machine.result$ })
    raft(newServer('n1'), {
      sinks: [electionTimer({ timeoutMs: { min: 5, max: 5 }, random: () => 0, scheduler }), clients.sink, machine.sink],
      network: () => NEVER,
      storage: { write: () => cold(disk), maxWaitingSends: 9 },
      rejected: () => undefined,
      scheduler,
      maxEffectsPerTurn: 99,
    }).subscribe()
    const progress$ = new Subject<ProposalEvent<string>>()
    scheduler.schedule(() => clients.propose(bytes('hello')).subscribe(progress$), 10)
    expectObservable(progress$).toBe(progress, {
      a: { _tag: 'Appended', index: 2, term: 1 },
      c: { _tag: 'Committed', index: 2 },
      i: { _tag: 'Applied', index: 2, result: '5 bytes' },
    })
  })
})
