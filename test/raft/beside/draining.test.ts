import { describe, expect, it } from '@jest/globals'
import { areFollowersBusy, type DrainEvent, drainProtocol, holdsProposals } from '../../../src/raft/beside/draining.js'
import { tell } from '../../../src/raft/beside/protocol.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Notice } from '../../../src/raft/notices.js'
import type { Server } from '../../../src/raft/state/server.js'
import { after, appendEntries, appendEntriesReply, follower, heartbeatDue, leader, n2, n3, progress, received } from '../servers.js'
import { from, type Happening, play } from './cases.js'

type Happenings = ReadonlyArray<Happening<DrainEvent>>

const settings = { forwardProposals: true }
const closing = { _tag: 'LeaderClosing' } as const
const pause = (ms: number) => ({ _tag: 'Pause', ms }) as const

describe('a follower', () => {
  const following = after(follower({ T: 1, settings }), received(appendEntries({ term: 1 })))

  it.each<[string, ReadonlyArray<DrainEvent>, number, number, boolean]>([
    ['holds its proposals when its leader closes', [from(n2, closing)], 1, 1_000_000, true],
    ['until the next term', [from(n2, closing)], 2, 0, false],
    ['but not when another server closes', [from(n3, closing)], 1, 0, false],
    ['and not for a notice of a former term', [from(n2, closing, 0)], 1, 0, false],
    ['holds them for a pause', [from(n2, pause(100))], 1, 99, true],
    ['until its time is over', [from(n2, pause(100))], 1, 100, false],
    ['or its term', [from(n2, pause(100))], 2, 0, false],
    ['or until the leader ends it', [from(n2, pause(100)), from(n2, pause(0))], 1, 0, false],
    ['which does not end a close', [from(n2, closing), from(n2, pause(0))], 1, 0, true],
    ['pauses only for its leader', [from(n3, pause(100))], 1, 0, false],
  ])('%s', (_, events, term, now, holds) => {
    const happenings: Happenings = events.map((event) => [event, following])
    expect(holdsProposals(play(drainProtocol, happenings)[0], term, now)).toBe(holds)
  })
})

describe('a leader', () => {
  const answeredBy = (server: Server, id: NodeId): Server =>
    after(server, received(appendEntriesReply({ from: id, term: 1, re: progress(server, id).inflight[0]!.seq, success: true })))
  const leading = [n2, n3].reduce(answeredBy, leader({ settings }))
  const asking = after(leading, heartbeatDue(leading.counters.heartbeat))
  const answered = [n2, n3].reduce(answeredBy, asking)
  const drains = (server: Server): Happening<DrainEvent> => [{ _tag: 'DrainRequested' }, server]
  const pauses = (server: Server): Happening<DrainEvent> => [{ _tag: 'PauseRequested', ms: 100 }, server]
  const polls = (server: Server): Happening<DrainEvent> => [{ _tag: 'Polled' }, server]
  const toAll = (notice: Notice) => [n2, n3].map((to) => tell(to, notice))

  it.each<[string, Happenings, ReadonlyArray<object>]>([
    ['tells its followers that it closes', [drains(leading)], toAll(closing)],
    ['once in a term', [drains(leading), drains(leading)], []],
    ['and again in the next', [drains(leading), drains(leader({ T: 2, settings }))], toAll(closing)],
    ['tells them of each pause', [pauses(leading), pauses(leading)], toAll(pause(100))],
    ['says nothing if they forward nothing', [drains(leader())], []],
  ])('%s', (_, happenings, effects) => {
    expect(play(drainProtocol, happenings)[1]).toEqual(effects)
  })

  it.each<[string, Happenings, boolean]>([
    ['waits for answers after its request', [drains(leading), polls(leading)], true],
    ['of each follower', [drains(leading), polls(leading), polls(answeredBy(asking, n2))], true],
    ['and then may leave', [drains(leading), polls(leading), polls(answered)], false],
    ['waits anew after another request', [drains(leading), polls(leading), pauses(answered), polls(answered)], true],
    ['does not wait if they forward nothing', [drains(leader()), polls(leader())], false],
  ])('%s', (_, happenings, isBusy) => {
    expect(areFollowersBusy(play(drainProtocol, happenings)[0], happenings.at(-1)![1])).toBe(isBusy)
  })
})
