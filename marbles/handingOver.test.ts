import { describe, expect, it } from '@jest/globals'
import { produce } from 'immer'
import { EMPTY, map, shareReplay, Subject, switchMap, timer } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { type Condition, ranks } from '../src/raft/conditions.js'
import type { NodeId } from '../src/raft/ids.js'
import type { Server } from '../src/raft/state/server.js'
import { fit, type Fitness } from '../src/raft/successors.js'
import { handingOver } from '../streams/server/lead/handingOver.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  follower,
  leader,
  n2,
  n3,
  progress,
  received,
  timeout,
  timeoutNow,
} from '../test/raft/servers.js'

const answeredBy = (server: Server, from: NodeId): Server =>
  after(server, received(appendEntriesReply({ from, term: 1, re: progress(server, from).inflight[0]!.seq, success: true })))
const following = after(follower({ T: 1, settings: { preVote: true } }), received(appendEntries({ term: 1 })))
const standing = after(following, received(timeoutNow({ term: 1 })))
const leading = [n2, n3].reduce(answeredBy, leader())

/**
 * `L`: n1 leads. `l`: only n2 has answered it so far. `S`: it leads, and n2 is silent.
 * `f`: it follows. `p`: its leader has timed out. `t`: it is in another candidate's term.
 * `c`: it is a candidate. `e`: it is a candidate, and its leader's process has ended.
 */
const states = {
  L: leading,
  S: produce(leading, (draft) => void Object.assign(progress(draft, n2), { silentHeartbeats: 3 })),
  t: follower({ T: 2 }),
  c: standing,
  e: produce(standing, ({ counters }) => void (counters.leaderEndedAt = 0)),
  l: answeredBy(leader(), n2),
  f: following,
  p: after(following, timeout(following.counters.electionTimer)),
}

const conditions: Record<string, ReadonlyArray<Condition>> = {
  0: [],
  w: [{ _tag: 'WrongClock', message: '' }],
  d: [{ _tag: 'DiskFull', message: '' }],
  o: [{ _tag: 'ThinLink', message: '' }],
  c: [{ _tag: 'Closing', message: '', successors: [] }],
  m: [{ _tag: 'MissingSlices', message: '', successors: [n3] }],
}

interface Rows {
  readonly has: string
  readonly state: string
  /** The number of the successor. `j`: the jobs end first. */
  readonly transfers: string
  readonly stays?: string
}

/** The server takes a step with each marble of `state`, and then every 100 ms. Each transfer ends at once. */
const expectRows = (rows: Rows, reports: Record<string, Partial<Fitness>> = {}, until = '^ 900ms !'): void => {
  const scheduler = new TestScheduler((actual, expected) => expect(actual).toEqual(expected))
  scheduler.run(({ hot, expectObservable }) => {
    const state$ = hot(rows.state, states).pipe(
      switchMap((server) => timer(0, 100).pipe(map(() => server))),
      shareReplay({ bufferSize: 1, refCount: true }),
    )
    const transfer$ = new Subject<string>()
    const transfer = (to: string, isUrgent = false) => (transfer$.next(isUrgent ? to.slice(1) : 'j'), EMPTY)
    const fitnessOf = (id: string): Fitness => ({ ...fit, ...reports[id] })
    const stays$ = hot(rows.has, conditions).pipe(handingOver({ state$, major$: state$, fitnessOf, transfer, scheduler }))
    expectObservable(stays$, until).toBe(rows.stays ?? 'n', { n: false, y: true })
    expectObservable(transfer$).toBe(rows.transfers)
  })
}

const { avoided, yielding, unable } = ranks

describe('a server hands over', () => {
  it('while it both leads and is unwell', () =>
    expectRows({
      has: '      0-w-----0---',
      state: '    f----L-f--L-',
      transfers: '-----2------',
    }))

  it('not for `close()`, which hands over by itself', () => expectRows({ has: 'c', state: 'L', transfers: '' }))

  it('to the voter of the best rank, even if that is behind', () =>
    expectRows({ has: 'w', state: 'L-f', transfers: '3' }, { n2: { rank: avoided }, n3: { unapplied: 9 } }))

  it.each(['m', 'o'])('after its jobs, if it can still commit their results: %s', (has) =>
    expectRows({ has, state: 'L-f', transfers: 'j' }),
  )

  it('to a worse voter only when the others have answered', () =>
    expectRows({ has: 'w', state: 'l---L-f', transfers: '----3' }, { n2: { rank: avoided } }))

  it('or have had an election timeout for that', () =>
    expectRows({ has: 'w', state: 'l', transfers: '300ms 2' }, { n2: { rank: avoided } }))
})

describe('a leader stays, and says so', () => {
  it.each([
    ['beside voters that are as unwell', 'w', { rank: unable }, { rank: unable }],
    ['beside a better voter that cannot store its vote', 'w', { rank: yielding, stores: false }, { rank: unable }],
    ['beside a voter that would yield too', 'd', { rank: yielding }, { rank: unable }],
    ['while it serves, beside voters that lack slices', 'o', { missingSlices: 1 }, { missingSlices: 1 }],
    ['while it serves, beside voters that are behind', 'o', { unapplied: 1 }, { unapplied: 1 }],
    ['if the only voter with its slices is unwell', 'm', {}, { rank: yielding }],
  ])('%s', (_, has, n2, n3) => expectRows({ has: `0-${has}--0`, state: 'L', transfers: '', stays: 'n-y--n' }, { n2, n3 }))
})

describe('if the lead comes back', () => {
  it('each voter is tried at once, and again after a pause', () =>
    expectRows(
      {
        has: '      0w---------',
        state: '    L--f-L--f-L',
        transfers: '-2---3---- 2s 2',
      },
      {},
      '^ 3s !',
    ))

  it('the pauses of an unable leader double up to five seconds', () =>
    expectRows({ has: 'w', state: 'L', transfers: '2 999ms 2 1999ms 2 3999ms 2 4999ms 2 4999ms 2' }, { n3: { rank: unable } }, '^ 18s !'))

  it('those of any other leader up to thirty', () =>
    expectRows({ has: 'm', state: 'L', transfers: 'j 999ms j 1999ms j 3999ms j 7999ms j 15999ms j 29999ms j' }, {}, '^ 62s !'))

  it.each([
    ['a pre-vote', 'L-f-L-f--p-L-f'],
    ['the end of its process', 'L-f-L-f--e-L-f'],
    ['another candidate', 'L-f-L-ft-p-L--'],
  ])('because the leader was lost, there is no pause: %s', (_, state) => expectRows({ has: 'm--', state, transfers: 'j----------j' }))

  it('after a timeout without pre-vote, there is no pause', () =>
    expectRows({
      has: '      m----',
      state: '    L--f- 300ms c-L',
      transfers: 'j---- 300ms --j',
    }))

  it('from a leader that is still heard, the pause stays', () => expectRows({ has: 'm', state: 'L--f-c-L', transfers: 'j' }))

  it('the pause ends once, when the last successor has been silent for the longest election timeout', () =>
    expectRows({
      has: '      o----',
      state: '    Lt--S',
      transfers: 'j--- 600ms j',
    }))
})
