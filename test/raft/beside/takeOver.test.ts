import { describe, expect, it } from '@jest/globals'
import { paddingBytes, besideIn, messageTo } from '../../../src/raft/beside/messages.js'
import { tell } from '../../../src/raft/beside/protocol.js'
import { isIgnored, type TakeOverEvent, takeOverProtocol } from '../../../src/raft/beside/takeOver.js'
import type { ConditionTag } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import { after, appendEntries, follower, type Given, leader, n2, n3, n4, n5, readRequested, received } from '../servers.js'
import { from, type Happening, play } from './cases.js'

type Happenings = ReadonlyArray<Happening<TakeOverEvent>>

/** n1 follows n2. */
const following = (given: Given = {}): Server => after(follower({ T: 1, ...given }), received(appendEntries({ term: 1 })))
const asking = after(following(), readRequested(1))
const underNext = after(following(), received(appendEntries({ from: n3, term: 2 })))

const heardAt = (server: Server, at: number): Server => ({ ...server, counters: server.counters.with({ heardLeaderAt: at }) })

/** Messages of the leader arrive at 1 Mbit/s, from `since` until `until`. */
const stream = (since: number, until: number, server = asking, everyMs = 250): Happenings =>
  Array.from({ length: (until - since) / everyMs + 1 }, (_, i) => {
    const now = since + i * everyMs
    return [{ _tag: 'Heard', bytes: now === 0 ? 0 : 125 * everyMs }, heardAt(server, now - everyMs), now]
  })

const answer = (sender: NodeId, round: number, sentAt: number, { afterMs = 10, wouldDesert = true } = {}): Happening<TakeOverEvent> => [
  from(sender, { _tag: 'LinkAnswered', round, sentAt, wouldDesert }),
  asking,
  sentAt + afterMs,
]
const passes = (sender: NodeId, at = 4_000): Happenings => [0, 1, 2].map((round) => answer(sender, round, at + 10 * round))
const asked = (now: number): Happening<TakeOverEvent> => [from(n3, { _tag: 'LinkTried', round: 0, sentAt: 7 }), asking, now]

const starving = stream(0, 4_000)
const tookOver = [...starving, ...passes(n3), ...stream(4_250, 5_000)]

const played = (happenings: Happenings, ...tags: ReadonlyArray<ConditionTag>) =>
  play(
    takeOverProtocol(() => tags.map((_tag) => ({ _tag, message: '' }))),
    happenings,
  )

/** The effects of the last event in short, without the padding. */
const outcomeOf = (happenings: Happenings, ...tags: ReadonlyArray<ConditionTag>): ReadonlyArray<string> =>
  played(happenings, ...tags)[1]
    .map((effect) => (effect._tag === 'Tell' ? `${effect.content._tag} ${effect.to}` : effect._tag))
    .filter((text) => !text.startsWith('Padding'))

const paddingOf = (happenings: Happenings): number =>
  paddingBytes * played(happenings)[1].filter((effect) => effect._tag === 'Tell' && effect.content._tag === 'Padding').length

describe('a follower tries its links', () => {
  const askingAnew = (seq: number): Server => after(following({ firstMessage: seq }), readRequested(1))
  const part: Happening<TakeOverEvent> = [{ _tag: 'Heard', bytes: 0 }, heardAt(asking, 3_750), 4_000]

  it.each<[string, Happenings, ReadonlyArray<string>]>([
    ['when a question has waited behind bytes for four seconds', starving, ['LinkTried n3']],
    ['to all other followers at once', stream(0, 4_000, after(following({ of: 4 }), readRequested(1))), ['LinkTried n3', 'LinkTried n4']],
    [
      'also if a prompt question lies between two late ones',
      [...stream(0, 2_250), ...stream(2_500, 2_750, askingAnew(10)), ...stream(3_000, 5_250, askingAnew(20))],
      ['LinkTried n3'],
    ],
    ['not earlier', stream(0, 3_750), []],
    ['not if a long calm lies between two late ones', [...stream(0, 2_250), ...stream(8_000, 10_250, askingAnew(10))], []],
    ['not without a question', stream(0, 4_000, following()), []],
    ['not while the leader is blocked again and again', stream(0, 4_000, asking, 1_000), []],
    ['not amid a long message, whose bytes it cannot count', [...stream(0, 3_750), part], []],
    ['not if it is the only follower', stream(0, 4_000, after(following({ of: 2 }), readRequested(1))), []],
    ['again after four seconds', stream(0, 8_000), ['LinkTried n3']],
    ['but not after four more', stream(0, 12_000), []],
  ])('%s', (_, happenings, outcome) => expect(outcomeOf(happenings)).toEqual(outcome))

  it('with padding that doubles up to a second of the link to its leader', () => {
    const rounds = [0, 1, 2].map((count) => paddingOf([...starving, ...passes(n3).slice(0, count)]))
    expect(rounds).toEqual([32 << 10, 64 << 10, 128 << 10])
  })

  it('with more padding if its own bytes have filled that link', () => {
    const upload: Happening<TakeOverEvent> = [{ _tag: 'Sent', bytes: 4_000_000 }, following()]
    expect(paddingOf([upload, ...starving])).toBe(256 << 10)
  })

  it('and no protocol gets the padding', () => {
    expect(besideIn(messageTo(asking, n3, { _tag: 'Padding' }))?._tag).toBe('Unknown')
  })
})

describe('a follower takes over', () => {
  const ofFive = after(following({ of: 5 }), readRequested(1))
  const amongFive = (...voters: ReadonlyArray<NodeId>): Happenings => [
    ...stream(0, 4_000, ofFive),
    ...voters.flatMap((id) => passes(id)),
    ...stream(4_250, 5_000, ofFive),
  ]
  const withLastAnswer = (how: Parameters<typeof answer>[3]): Happenings => [
    ...starving,
    answer(n3, 2, 4_000, how),
    ...stream(4_500, 5_000),
  ]

  it.each<[string, Happenings, ReadonlyArray<string>]>([
    ['if it still starves a second after a trial has passed', tookOver, ['EndGraces', 'Desert n3', 'Warn']],
    ['with a majority of five', amongFive(n4, n5), ['EndGraces', 'Desert n4', 'Desert n5', 'Warn']],
    ['not with a minority', amongFive(n4, n4), []],
    ['not if the link to its leader has recovered', [...starving, ...passes(n3), ...stream(4_250, 5_000, following())], []],
    ['not if its own link is thin too', withLastAnswer({ afterMs: 251 }), []],
    ['not if the other follower is content', withLastAnswer({ wouldDesert: false }), []],
    ['not by the answers of an earlier trial', [...starving, ...passes(n3, 3_900), ...stream(4_250, 5_000)], []],
  ])('%s', (_, happenings, outcome) => expect(outcomeOf(happenings)).toEqual(outcome))

  it('not if it would hand back', () => expect(outcomeOf(tookOver, 'WrongClock')).toEqual([]))
})

it('a lag gives each round of a trial more time, and as much more padding', () => {
  const lagging = after(asking, { _tag: 'LagChanged', lagMs: 125 })
  const trying = stream(0, 4_000, lagging, 1_000)
  const answeredAfter = (afterMs: number): Happenings => [...trying, [answer(n3, 0, 4_000)[0], lagging, 4_000 + afterMs]]
  expect(paddingOf(trying)).toBe(4 * paddingOf(starving))
  expect([outcomeOf(answeredAfter(1_000)), outcomeOf(answeredAfter(1_001))]).toEqual([['LinkTried n3'], []])
})

describe('another follower', () => {
  it.each<[string, Happenings, ReadonlyArray<ConditionTag>, boolean]>([
    ['agrees if its own reads are late', [...stream(0, 2_250), asked(2_300)], [], true],
    ['not if they are prompt', [...stream(0, 1_750), asked(1_800)], [], false],
    ['not if they were late long ago', [...stream(0, 2_250), asked(7_300)], [], false],
    ['not if it cannot store its vote', [...stream(0, 2_250), asked(2_300)], ['DiskFull'], false],
  ])('%s', (_, happenings, tags, wouldDesert) => {
    expect(played(happenings, ...tags)[1]).toEqual([tell(n3, { _tag: 'LinkAnswered', round: 0, sentAt: 7, wouldDesert })])
  })

  const called = (T: number): Happenings => [[from(n3, { _tag: 'Desert', bytesPerMs: 125 }, T), asking, 0]]

  it.each<[string, Happenings, NodeId, Server, number, boolean]>([
    ['ignores the leader when it is called', called(1), n2, asking, 2_399, true],
    ['also while it knows no leader', called(1), n2, follower({ T: 2 }), 0, true],
    ['but no other server', called(1), n3, asking, 0, false],
    ['for four election timeouts at most', called(1), n2, asking, 2_400, false],
    ['and only until it has another leader', called(1), n2, underNext, 0, false],
    ['does not follow a call of another term', called(0), n2, asking, 0, false],
  ])('%s', (_, happenings, id, server, now, expected) =>
    expect(isIgnored(played(happenings)[0], id, 'AppendEntries', { server, now })).toBe(expected),
  )

  it.each<[Message['_tag'], number, boolean]>([
    ['PreVote', 32_399, true],
    ['RequestVote', 32_399, true],
    ['RequestVoteReply', 2_400, false],
    ['PreVote', 32_400, false],
    ['RequestVote', 32_400, false],
  ])('amid a slow election ignores a %s of the former leader at %d ms: %s', (tag, now, expected) => {
    expect(isIgnored(played(called(1))[0], n2, tag, { server: follower({ T: 2 }), now })).toBe(expected)
  })

  it('tells the former leader when it hears the next one, and not if the take-over has failed', () => {
    expect(outcomeOf([...called(1), ...stream(500, 500, underNext)])).toEqual(['Replaced n2'])
    expect(outcomeOf([...called(1), ...stream(2_500, 2_500)])).toEqual([])
  })

  it('also tells it after a slow election, but not after a much later one', () => {
    expect(outcomeOf([...called(1), ...stream(6_000, 6_000, underNext)])).toEqual(['Replaced n2'])
    expect(outcomeOf([...called(1), ...stream(60_000, 60_000, underNext)])).toEqual([])
  })
})

describe('the former leader', () => {
  const replaced: Happening<TakeOverEvent> = [from(n3, { _tag: 'Replaced', bytesPerMs: 125 }), following(), 0]
  const heard = (now: number): Happenings => stream(now, now, following())
  const recovery = [{ _tag: 'SetCondition', condition: null }]

  it('has a condition that names it', () => {
    const message = 'n1 has lost the lead, because its link carried at most 1 Mbit/s for one of its followers. Check the bandwidth of n1.'
    expect(played([replaced])[1][0]).toEqual({ _tag: 'SetCondition', condition: { _tag: 'ThinLink', message } })
  })

  it('tries its links again', () => expect(outcomeOf([replaced, ...heard(0)])).toEqual(['LinkTried n2', 'LinkTried n3']))

  it('is well when they pass', () => expect(played([replaced, ...heard(0), ...passes(n2, 0), ...heard(50)])[1]).toEqual(recovery))

  it('is well after an hour', () => expect(played([replaced, ...heard(3_600_000)])[1]).toEqual(recovery))

  it('also recovers while it leads again', () => {
    const leading = leader()
    const { eventAt, initial } = takeOverProtocol(() => [])
    const led = (now: number): Happening<TakeOverEvent> => [eventAt!(played([replaced])[0], leading)!, leading, now]
    expect(played([replaced, led(0), ...passes(n2, 0), led(50)])[1]).toEqual(recovery)
    expect(played([replaced, led(3_600_000)])[1]).toEqual(recovery)
    expect(eventAt!(initial, leading)).toBeNull()
  })
})

describe('the lead comes to rest, although each trial passes', () => {
  const minuteMs = 60_000
  const call = (now: number): Happening<TakeOverEvent> => [from(n3, { _tag: 'Desert', bytesPerMs: 125 }), asking, now]
  const joined = (...minutes: ReadonlyArray<number>): Happenings =>
    minutes.map((minute) => minute * minuteMs).flatMap((now) => [call(now), ...stream(now + 500, now + 500, underNext)])
  const askingAnew = after(following({ firstMessage: 10 }), readRequested(1))
  const starvingAt = (minute: number): Happenings => stream(minute * minuteMs, minute * minuteMs + 4_000, askingAnew)
  const answerAt = (minute: number, before: Happenings) => played([...before, ...starvingAt(minute), asked(minute * minuteMs + 4_000)])[1]

  it.each<[string, Happenings, number, boolean]>([
    ['the second take-over is free', joined(0), 1, true],
    ['also if two followers have called for the first', [call(0), ...joined(0)], 1, true],
    ['the third waits', joined(0, 1), 5.9, false],
    ['for five minutes', joined(0, 1), 6, true],
    ['the fourth waits for longer', joined(0, 1, 6), 15.9, false],
    ['none waits for over an hour', joined(0, 1, 6, 16, 36, 76, 136), 196, true],
    ['a calm hour makes two free again', joined(0, 1, 67), 68, true],
  ])('%s', (_, before, minute, isFree) => {
    expect(outcomeOf([...before, ...starvingAt(minute)])).toEqual(isFree ? ['LinkTried n3'] : [])
    expect(answerAt(minute, before)).toMatchObject([{ content: { wouldDesert: isFree } }])
  })

  it('a take-over that a server has suffered counts too', () => {
    const suffered: Happening<TakeOverEvent> = [from(n3, { _tag: 'Replaced', bytesPerMs: 125 }), following(), 0]
    expect(answerAt(2, [suffered, ...joined(1)])).toMatchObject([{ content: { wouldDesert: false } }])
  })
})
