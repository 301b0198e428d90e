import { describe, expect, it } from '@jest/globals'
import { type HoldEvent, holdProtocol, holdsProposals } from '../../../src/raft/beside/holding.js'
import { after, appendEntries, follower, n2, n3, received } from '../servers.js'
import { from, type Happening, play } from './cases.js'

type Happenings = ReadonlyArray<Happening<HoldEvent>>

const settings = { forwardProposals: true }
const closing = { _tag: 'LeaderClosing' } as const
const pause = (ms: number) => ({ _tag: 'Pause', ms }) as const

describe('a follower', () => {
  const following = after(follower({ T: 1, settings }), received(appendEntries({ term: 1 })))

  it.each<[string, ReadonlyArray<HoldEvent>, number, number, boolean]>([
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
    expect(holdsProposals(play(holdProtocol, happenings)[0], term, now)).toBe(holds)
  })
})
