import { expect, it } from '@jest/globals'
import { type HandOverEvent, noHandOver, stepHandOver } from '../../../src/raft/beside/handingOver.js'
import { ranks } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import { fit } from '../../../src/raft/successors.js'
import { after, appendEntries, appendEntriesReply, follower, leader, n2, n3, progress, received, timeout, timeoutNow } from '../servers.js'

const answeredBy = (server: Server, from: NodeId): Server =>
  after(server, received(appendEntriesReply({ from, term: 1, re: progress(server, from).inflight[0]!.seq, success: true })))
const leading = [n2, n3].reduce(answeredBy, leader())
const following = after(follower({ T: 1, settings: { preVote: true } }), received(appendEntries({ term: 1 })))

const moved = (server: Server): HandOverEvent => ({ _tag: 'Moved', server })
const leads = moved(leading)
const follows = moved(following)
const asks = moved(after(following, timeout(following.counters.electionTimer)))
const isAskedToStand = moved(after(following, received(timeoutNow({ term: 1 }))))
const unwell: HandOverEvent = { _tag: 'Conditions', conditions: [{ _tag: 'WrongClock', message: '' }] }
const well: HandOverEvent = { _tag: 'Conditions', conditions: [] }
const turn: HandOverEvent = { _tag: 'TurnEnded', server: leading }
const ended: HandOverEvent = { _tag: 'TransferEnded' }
const handsOver = [leads, unwell, turn]

/** The time is the number of the event. */
const play = (events: ReadonlyArray<HandOverEvent>, rank: number = ranks.wanted) =>
  events.reduce((state, event, now) => stepHandOver(state, event, { fitnessOf: () => ({ ...fit, rank }), now }), noHandOver)

it.each<[string, ReadonlyArray<HandOverEvent>, object, ReadonlyArray<NodeId>]>([
  ['a leader that is well rests', [leads, well, turn], { _tag: 'Resting' }, []],
  ['so does an unwell follower', [follows, unwell], { _tag: 'Resting' }, []],
  ['an unwell leader seeks a successor', [leads, unwell], { _tag: 'Seeking', since: 1 }, []],
  ['and keeps the time since when', [unwell, leads, unwell, leads], { _tag: 'Seeking', since: 1 }, []],
  ['it transfers at the end of the turn', handsOver, { _tag: 'Transferring', to: n2 }, []],
  ['one transfer at a time', [...handsOver, turn, unwell], { _tag: 'Transferring', to: n2 }, []],
  ['after a failed transfer it tries the next voter', [...handsOver, ended, turn], { _tag: 'Transferring', to: n3, since: 1 }, [n2]],
  ['a recovery ends the transfer, which counts as an attempt', [...handsOver, well], { _tag: 'Resting' }, [n2]],
  ['so does the end of the lead', [...handsOver, follows, ended], { _tag: 'Resting' }, [n2]],
  ['the loss of the next leader erases the attempts', [...handsOver, follows, asks], { _tag: 'Resting' }, []],
  ['also after the term of another candidate', [...handsOver, follows, moved(follower({ T: 2 })), asks], { _tag: 'Resting' }, []],
  ['but not if it has never followed', [...handsOver, moved(follower({ T: 2 })), asks], { _tag: 'Resting' }, [n2]],
  ['and not if that leader hands back', [...handsOver, follows, isAskedToStand], { _tag: 'Resting' }, [n2]],
])('%s', (_, events, phase, tried) => {
  expect(play(events)).toMatchObject({ phase, attempts: { tried } })
})

it('a leader must stay beside voters that are as unwell', () => {
  expect(play(handsOver, ranks.unable).phase).toMatchObject({ _tag: 'Seeking', mustStay: true })
})

it.each([
  ['NoRoomForSnapshot', [n2], { _tag: 'Transferring', to: n3 }],
  ['NoRoomForSnapshot', [n2, n3], { _tag: 'Seeking', mustStay: true }],
  ['WrongClock', [n2], { _tag: 'Transferring', to: n3 }],
  ['WrongClock', [n2, n3], { _tag: 'Transferring', to: n2 }],
] as const)('a leader with %s, beside voters of which %j do not reach all', (_tag, cutOff: ReadonlyArray<NodeId>, phase) => {
  const around = { fitnessOf: (id: NodeId) => ({ ...fit, reachesAll: !cutOff.includes(id) }), now: 0 }
  const events: HandOverEvent[] = [leads, { _tag: 'Conditions', conditions: [{ _tag, message: '' }] }, turn]
  expect(events.reduce((state, event) => stepHandOver(state, event, around), noHandOver).phase).toMatchObject(phase)
})
