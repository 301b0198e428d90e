import { describe, expect, it } from '@jest/globals'
import { calm, highestLag, type LagEvent, lagProtocol } from '../../../src/raft/beside/lags.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { Follower, type Leader } from '../../../src/raft/state/role.js'
import type { Server } from '../../../src/raft/state/server.js'
import { after, appendEntriesReply, follower, leader, n1, n2, n3, progress, received } from '../servers.js'
import { from, type Happening, play } from './cases.js'

type Happenings = ReadonlyArray<Happening<LagEvent>>

const protocol = lagProtocol(() => [])
const following: Server = { ...follower({ T: 1 }), role: new Follower(n2) }
const leaderless = follower({ T: 1 })
const turned = (stallMs: number): LagEvent => ({ _tag: 'Turned', stallMs, freeMs: 50 })
const told = (id: NodeId, fields: object): LagEvent =>
  from(id, { _tag: 'Lag', ms: 600, agoMs: 0, hasLed: false, recurringMs: 0, ...fields })
const busy = (id: NodeId, fields = {}): LagEvent => told(id, { recurringMs: 600, ...fields })
const at = (server: Server, ...events: ReadonlyArray<readonly [LagEvent, number]>): Happenings =>
  events.map(([event, now]) => [event, server, now])

/** The lag that the server allows for after the last event. */
const allowed = (happenings: Happenings, ...absent: NodeId[]): number =>
  play(
    lagProtocol(() => absent),
    happenings,
  )[1].flatMap((effect) => (effect._tag === 'Allow' ? effect.lagMs : []))[0] ?? 0

describe('a replica', () => {
  it('sends nothing while it is calm, and is calm again when its stalls have faded', () => {
    expect(play(protocol, at(following, [turned(49), 100]))).toEqual([calm, []])
    expect(play(protocol, at(following, [turned(80), 100], [turned(80), 230], [turned(0), 1_000]))).toEqual([calm, []])
  })

  it('tells its stall to each member, and repeats that after 200 ms', () => {
    const notices = (now: number, server = following) =>
      play(protocol, at(server, [turned(600), 1_000], [turned(0), now]))[1].filter(({ _tag }) => _tag === 'Tell')
    const content = { _tag: 'Lag', ms: 600, agoMs: 200, hasLed: false, recurringMs: 0, handOvers: 0 }
    expect(notices(1_200)).toEqual([n2, n3].map((to) => ({ _tag: 'Tell', to, content })))
    expect(notices(1_199)).toEqual([])
  })

  it.each([
    ['a single stall, at once', [[turned(6_000), 6_000]], 5_000],
    [
      'no single stall after its aftermath',
      [
        [turned(6_000), 6_000],
        [turned(0), 8_001],
      ],
      0,
    ],
    [
      'no single stall that it has seen growing',
      [
        [{ _tag: 'Stalling', stallMs: 3_000 }, 3_000],
        [turned(6_000), 6_000],
        [turned(0), 8_001],
      ],
      0,
    ],
    [
      'no long stall that a short one has followed',
      [
        [turned(6_000), 6_000],
        [turned(400), 6_450],
        [turned(0), 8_050],
      ],
      0,
    ],
    [
      'stalls that recur, while they fade',
      [
        [turned(2_000), 2_000],
        [turned(2_000), 4_050],
        [turned(100), 8_000],
      ],
      1_500,
    ],
    [
      'no recurring stalls after their aftermath',
      [
        [turned(2_000), 2_000],
        [turned(2_000), 4_050],
        [turned(0), 8_000],
      ],
      0,
    ],
  ] as const)('allows for %s', (_, events, lagMs) => {
    expect(allowed(at(following, ...events))).toBe(lagMs)
  })

  it('is busy after stalls of a second in all, of which one counts as 900 ms at most', () => {
    const stallMs = (...stalls: number[]) =>
      play(protocol, at(following, ...stalls.map((ms) => [turned(ms), 0] as const)))[0].busyness.stallMs
    const free = (looks: number) => Array<number>(looks).fill(0)
    expect([stallMs(9_000), stallMs(300, 300, 300), stallMs(300, 300, 300, 310)]).toEqual([null, null, 303])
    expect([stallMs(600, 600, ...free(199)), stallMs(600, 600, ...free(200))]).toEqual([600, null])
    expect([stallMs(600, 600, 200, 1_300), stallMs(600, 600, 1_500, 1_500), stallMs(600, 600, 200, 200, 200)]).toEqual([600, 994, 369])
  })

  it('gives a connection the highest lag, up to a limit, and forgets a process that has ended', () => {
    const highest = (...events: LagEvent[]) => highestLag(play(protocol, at(following, ...events.map((one) => [one, 0] as const)))[0], 0)
    expect([highest(busy(n3)), highest(busy(n3, { recurringMs: 1e99 })), highest(busy(n3), { _tag: 'Ended', peer: n3 })]).toEqual([
      600, 5_000, 0,
    ])
  })
})

describe('a calm follower allows for', () => {
  const led = { hasLed: true }
  it.each([
    ['no leader that blocks alone', [[busy(n2, led), 0]], 0],
    ['no follower that blocks alone', [[busy(n3), 0]], 0],
    [
      'no single pause of both others',
      [
        [told(n2, led), 0],
        [told(n3, {}), 0],
      ],
      0,
    ],
    [
      'the recurring stalls of a majority',
      [
        [busy(n2), 0],
        [busy(n3, { recurringMs: 900 }), 0],
      ],
      600,
    ],
    [
      'a busier leader, up to four times that',
      [
        [busy(n2, { recurringMs: 900 }), 0],
        [busy(n3, { recurringMs: 200 }), 0],
      ],
      800,
    ],
    [
      'stalls that follow the lead',
      [
        [told(n3, led), 0],
        [told(n2, led), 1_000],
      ],
      600,
    ],
    [
      'any leader that keeps them up',
      [
        [told(n3, led), 0],
        [told(n2, led), 1_000],
        [told(n2, led), 5_000],
        [told(n2, led), 9_000],
      ],
      600,
    ],
    [
      'no stalls of leaders that are far apart',
      [
        [told(n3, { ...led, ms: 3_000 }), 0],
        [told(n2, { ...led, ms: 3_000 }), 10_000],
      ],
      0,
    ],
  ] as const)('%s', (_, events, lagMs) => {
    expect(allowed(at(following, ...events))).toBe(lagMs)
  })

  it('a leader that blocks alone, if no majority could replace it', () => {
    expect(allowed(at(following, [busy(n2, led), 0]), n3)).toBe(600)
  })

  it('the calmest majority when it has no leader, without the one that it has given up', () => {
    const afterLoss = (id: NodeId) => allowed([...at(following, [busy(id), 0]), ...at(leaderless, [turned(0), 0])])
    expect([afterLoss(n3), afterLoss(n2)]).toEqual([600, 0])
    const ofFive = follower({ T: 1, of: 5 })
    expect(allowed([...at({ ...ofFive, role: new Follower(n2) }, [busy(n3), 0]), ...at(ofFive, [turned(0), 0])])).toBe(0)
  })
})

describe('a leader', () => {
  const answeredBy = (server: Server, id: NodeId): Server =>
    after(server, received(appendEntriesReply({ from: id, re: progress(server, id).inflight[0]!.seq })))
  const leading = [n2, n3].reduce(answeredBy, leader())
  const hearing = (id: NodeId, heardAt: number): Server => ({
    ...leading,
    role: (leading.role as Leader).withProgress(progress(leading, id).with({ heardAt })),
  })

  it('allows for the calmest majority that has lately answered', () => {
    expect(allowed(at(leading, [busy(n2), 0]))).toBe(0)
    expect(allowed(at(leading, [busy(n2), 0], [busy(n3, { ms: 300, recurringMs: 300 }), 0]))).toBe(300)
    expect(allowed(at(hearing(n2, 2_000), [busy(n2), 2_000]))).toBe(600)
  })

  it.each(['Ended', 'Unreachable'] as const)('takes no voter for calm after %s, until it answers again', (_tag) => {
    const broken = at(leading, [busy(n2), 100], [{ _tag, peer: n3 }, 100])
    expect([allowed(broken), allowed([...broken, ...at(hearing(n3, 200), [turned(0), 200])])]).toEqual([600, 0])
  })

  it('still allows for a busy voter whose connection breaks', () => {
    expect(allowed(at(hearing(n2, 2_000), [busy(n2), 2_000], [{ _tag: 'Unreachable', peer: n2 }, 2_100]))).toBe(600)
  })

  it('takes no voter for calm that has never answered it', () => {
    const allowedBy = (...ids: NodeId[]) => allowed(at(ids.reduce(answeredBy, leader()), [busy(n2), 0]))
    expect([allowedBy(), allowedBy(n2), allowedBy(n3)]).toEqual([600, 600, 0])
  })

  it('tells that a stall has blocked a leader, although it has stepped down in that turn', () => {
    const [{ replicas }] = play(protocol, [...at(leading, [{ _tag: 'Stalling', stallMs: 400 }, 400]), ...at(following, [turned(401), 401])])
    expect(replicas.get(n1)?.last.hasLed).toBe(true)
  })
})
