import { describe, expect, it } from '@jest/globals'
import {
  holdsOwnProposals,
  isTransferring,
  type LeavingEvent,
  leavingProtocol,
  owesHandOver,
  type Purpose,
} from '../../../src/raft/beside/leaving.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  after,
  appendEntriesReply,
  flush,
  follower,
  heartbeatDue,
  leader,
  n1,
  n2,
  n3,
  persisted,
  progress,
  received,
  transferRequested,
} from '../servers.js'
import { type Happening, play } from './cases.js'

type Happenings = ReadonlyArray<Happening<LeavingEvent>>

const answeredBy = (server: Server, id: NodeId): Server =>
  progress(server, id).inflight.reduce(
    (now, { seq, lastIndex }) =>
      after(now, received(appendEntriesReply({ from: id, term: now.currentTerm, re: seq, matchIndex: lastIndex }))),
    server,
  )
const beat = (server: Server): Server => after(server, heartbeatDue(server.counters.heartbeat))
const round = (server: Server): Server => [n2, n3].reduce(answeredBy, beat(after(server, flush, persisted(server.writeProgress.written))))
const committed = (server: Server): Server => round(round(round(server)))
const settings = { forwardProposals: true, leaderNoop: true }
const leading = committed(leader({ settings }))
const drained = round(leading)

const removalOf = (id: NodeId): RaftEvent => ({ _tag: 'MembershipRequested', request: 1, change: { remove: [id] } })
const purposes = {
  transfer: (): Purpose => ({ _tag: 'Transfer', to: n2 }),
  resign: (): Purpose => ({ _tag: 'Resign', change: removalOf(n1) }),
  close: (): Purpose => ({ _tag: 'Close' }),
}
type Name = keyof typeof purposes

const asks = (purpose: Purpose, server = leading, now = 0): Happening<LeavingEvent> => [{ _tag: 'Asked', purpose }, server, now]
const begins = (purpose: Purpose): Happening<LeavingEvent> => [{ _tag: 'Begun', purpose }, drained]
const ends = (purpose: Purpose, server = drained): Happening<LeavingEvent> => [{ _tag: 'TransferEnded', purpose }, server]

/** The notices that n3 gets in the last step, and the answer. */
const said = (...happenings: Happenings): string =>
  play(leavingProtocol, happenings)[1]
    .filter((effect) => effect._tag !== 'Tell' || effect.to === n3)
    .map((effect) => Object.values(effect._tag === 'Tell' ? effect.content : effect).join(' '))
    .join(', ')

const stateAfter = (...happenings: Happenings) => play(leavingProtocol, happenings)[0]

describe.each<[Name, string]>([
  ['transfer', 'Pause 1800'],
  ['resign', 'LeaderClosing'],
  ['close', 'LeaderClosing'],
])('a leader that wants to %s', (name, notice) => {
  const purpose = purposes[name]()

  it('tells its followers once, and again in a later term', () => {
    const later = committed(leader({ T: 2, settings }))
    expect(said(asks(purpose))).toBe(`${notice}, Wait`)
    expect(said(asks(purpose), asks(purpose))).toBe('Wait')
    expect(said(asks(purpose), asks(purpose, later))).toBe(`${notice}, Wait`)
  })

  it('proceeds when each follower has answered a later request', () => {
    expect(said(asks(purpose), asks(purpose, answeredBy(beat(leading), n2)))).toBe('Wait')
    expect(said(asks(purpose), asks(purpose, drained))).toBe('Proceed')
  })

  it('waits for an election timeout at most, which a lag stretches', () => {
    const lagging = after(leading, { _tag: 'LagChanged', lagMs: 100 })
    const answerAt = (server: Server, now: number) => said(asks(purpose), asks(purpose, server, now))
    expect([answerAt(leading, 600), answerAt(leading, 601)]).toEqual(['Wait', 'Proceed'])
    expect([answerAt(lagging, 1_200), answerAt(lagging, 1_201)]).toEqual(['Wait', 'Proceed'])
  })

  it('tells and awaits no follower that forwards nothing', () => {
    expect(said(asks(purpose, committed(leader({ settings: { leaderNoop: true } }))))).toBe('Proceed')
  })

  it('waits no longer when it has lost the lead', () => {
    expect(said(asks(purpose), asks(purpose, follower({ T: 2 })))).toBe('Proceed')
    expect(holdsOwnProposals(stateAfter(asks(purpose)), follower({ T: 2 }))).toBe(false)
  })

  it('holds its own proposals, unless it closes', () => {
    expect(holdsOwnProposals(stateAfter(asks(purpose)), leading)).toBe(name !== 'close')
  })
})

describe('a second purpose', () => {
  const transferring = after(drained, transferRequested(n2))
  const acting: Record<Name, Server> = { transfer: transferring, resign: after(drained, removalOf(n1)), close: transferring }

  // prettier-ignore
  it.each<[Name, Name, string, string, string]>([
    // first     second      while it drains       while Raft acts  after Raft has refused it
    ['transfer', 'transfer', 'Transferring n2',     'Proceed',       'Pause 1800, Wait'],
    ['transfer', 'resign',   'Wait',                'Proceed',       'LeaderClosing, Wait'],
    ['transfer', 'close',    'Wait',                'Wait',          'LeaderClosing, Wait'],
    ['resign',   'transfer', 'Wait',                'Proceed',       'Proceed'],
    ['resign',   'resign',   'Wait',                'Proceed',       'Proceed'],
    ['resign',   'close',    'Wait',                'Wait',          'Wait'],
    ['close',    'transfer', 'Pause 1800, Wait',    'Proceed',       'Pause 1800, Wait'],
    ['close',    'resign',   'LeaderClosing, Wait', 'Proceed',       'LeaderClosing, Wait'],
    ['close',    'close',    'Wait',                'Proceed',       'Proceed'],
  ])('%s, then %s', (firstName, secondName, whileDraining, whileActing, afterRefusal) => {
    const first = purposes[firstName]()
    // A server closes once, and that purpose asks again and again.
    const second = firstName === 'close' && secondName === 'close' ? first : purposes[secondName]()
    const begun = [asks(first), asks(first, drained), ...(firstName === 'close' ? [] : [begins(first)])]
    const refused = firstName === 'transfer' ? [...begun, ends(first)] : begun
    expect(said(asks(first), asks(second))).toBe(whileDraining)
    expect(said(...begun, asks(second, acting[firstName]))).toBe(whileActing)
    expect(said(...refused, asks(second, drained))).toBe(afterRefusal)
  })

  it('does not end the plan of the first one when it ends', () => {
    const [first, second] = [purposes.transfer(), purposes.transfer()]
    expect(play(leavingProtocol, [asks(first), asks(second), begins(second), ends(second)])).toEqual([stateAfter(asks(first)), []])
  })
})

describe('a request that Raft would refuse, or that keeps the leader', () => {
  it.each<Purpose>([
    { _tag: 'Transfer', to: n1 },
    { _tag: 'Resign', change: removalOf(n3) },
  ])('disturbs nothing: $_tag', (purpose) => {
    expect(play(leavingProtocol, [asks(purpose), begins(purpose)])[0]).toBe(leavingProtocol.initial)
    expect(said(asks(purpose))).toBe('Proceed')
  })
})

it('a transfer lasts until its outcome is known, and then ends the pause of a leader that has stayed', () => {
  const purpose = purposes.transfer()
  const begun = [asks(purpose), begins(purpose)]
  expect([isTransferring(stateAfter(...begun)), isTransferring(stateAfter(...begun, ends(purpose)))]).toEqual([true, false])
  expect([said(...begun, ends(purpose)), said(...begun, ends(purpose, follower({ T: 2 })))]).toEqual(['Pause 0', ''])
})

it('a leader owes a hand-over only if Raft has refused its resignation', () => {
  const purpose = purposes.resign()
  const begun = stateAfter(asks(purpose), begins(purpose))
  expect(owesHandOver(begun, drained)).toBe(true)
  expect([owesHandOver(begun, after(drained, removalOf(n1))), owesHandOver(stateAfter(asks(purpose)), drained)]).toEqual([false, false])
})
