import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { json, scanMachine } from 'rxraft'
import { tell } from '../../../src/raft/beside/protocol.js'
import { logIndex } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Code } from '../../../src/scan/code.js'
import { type CodecEvent, noCodecCheck, stepCodecCheck } from '../../../src/scan/codecCheck.js'
import { lossOfRefusal } from '../../../src/scan/codecFit.js'
import { firstReplica, type Replica } from '../../../src/scan/replica.js'
import { userCodeOf } from '../../../streams/raft/scan/userCode.js'
import { from } from '../beside/cases.js'
import { after, appendEntries, follower, leader, n2, n3, received } from '../servers.js'

type State = Record<string, string>
type Encoding = 'keeps' | 'erases' | 'throws'

const plain = json<State>()
const codec = { encoding: 'keeps' as Encoding, calls: 0 }
const encode = (state: State): Uint8Array => {
  codec.calls++
  if (codec.encoding === 'throws') throw new Error('The key is not available.')
  return plain.encode(codec.encoding === 'erases' ? {} : state)
}
const code = userCodeOf(
  scanMachine((state: State) => state, {}, { codec: { ...plain, encode } }),
  undefined,
  () => undefined,
) as Code

const stateOf = (bytes: number): Replica => {
  const state = { text: 'x'.repeat(bytes) }
  return { ...firstReplica(code), origin: 'Log', stored: plain.encode(state), value: either.right(state) }
}
const small = stateOf(1)
const own: Replica = { ...stateOf(1), isOwn: true }
const large = stateOf(150_000)

const following = after(follower({ T: 1 }), received(appendEntries({ term: 1 })))
const leading = leader()

/** An event, a change of the codec, or a new applied state. A heartbeat takes 100 ms. */
type Move = CodecEvent | Encoding | Replica

/** The verdict, the number of checks, and the last effects. */
const play = (server: Server, first: Replica, moves: ReadonlyArray<Move>) => {
  let last = { check: noCodecCheck, effects: [] as ReadonlyArray<object>, applied: first, now: 0, checks: 0 }
  codec.encoding = 'keeps'
  for (const move of moves)
    if (typeof move === 'string') codec.encoding = move
    else if ('origin' in move) last = { ...last, applied: move }
    else {
      const { applied } = last
      const now = last.now + (move._tag === 'HeartbeatDue' ? 100 : 0)
      codec.calls = 0
      const [check, effects] = stepCodecCheck(last.check, move, { server, now, heartbeatMs: 100, code, applied, appliedIndex: 5 })
      last = { check, effects, applied, now, checks: last.checks + Math.min(1, codec.calls) }
    }
  const { verdict, poll } = last.check
  return { ...last, poll, verdict: verdict._tag === 'Judged' ? verdict.fit._tag : verdict._tag }
}

const beats = (count: number): ReadonlyArray<Move> => Array.from({ length: count }, () => ({ _tag: 'HeartbeatDue' }))
const needs = (replica: Replica): CodecEvent => ({ _tag: 'VerdictNeeded', replica })
const writes = (replica: Replica): CodecEvent => ({ _tag: 'WriteDue', replica })
const fails = (replica: Replica): CodecEvent => ({ _tag: 'ResultRefused', replica })
const asked = (index = 5, T = 1): CodecEvent => from(n2, { _tag: 'LossWanted', index }, T)
const checkDue: CodecEvent = { _tag: 'CheckDue', committed: 0 }

type Case = [what: string, server: Server, applied: Replica, moves: ReadonlyArray<Move>, verdict: string, checks: number]

describe('rule 1', () => {
  it.each<Case>([
    ['a leader judges a state once', leading, large, ['erases', needs(large), needs(large), writes(large)], 'Erases', 1],
    ['it trusts a state that it has written', leading, own, ['throws', needs(own)], 'Keeps', 0],
    ['a follower judges a state when it is asked', following, large, ['erases', asked(), asked()], 'Erases', 1],
    ['but not a state before that of the question', following, large, [asked(6)], 'Unchecked', 0],
    ['and not for a leader of another term', following, large, [asked(5, 2)], 'Unchecked', 0],
    ['a follower judges a small state by itself, once', following, small, ['erases', checkDue, checkDue], 'Erases', 1],
    ['and each changed one', following, small, [checkDue, stateOf(2), checkDue], 'Keeps', 2],
    ['but not a large one', following, large, [checkDue], 'Unchecked', 0],
    ['and not while it is behind', following, small, [{ _tag: 'CheckDue', committed: 1 }], 'Unchecked', 0],
    ['and not without a leader', follower(), small, [checkDue], 'Unchecked', 0],
  ])('%s', (_, server, applied, moves, verdict, checks) => {
    expect(play(server, applied, moves)).toMatchObject({ verdict, checks })
  })
})

describe('rule 2', () => {
  const refuses = ['throws', asked()] as const
  const behindItsLog = { ...leader({ log: [1], T: 2 }), commitIndex: logIndex(0) }
  it.each<Case>([
    ['a verdict on a large state ends with that state', following, large, [...refuses, stateOf(150_001), ...beats(1)], 'Unchecked', 1],
    ['a verdict on a small state stays a while', following, small, [...refuses, 'keeps', stateOf(2), ...beats(39)], 'Refuses', 1],
    ['until the next check', following, small, [...refuses, 'keeps', stateOf(2), ...beats(40)], 'Keeps', 2],
    ['a leader judges its next state at once', leading, large, ['erases', needs(large), own, ...beats(1)], 'Keeps', 1],
    ['but keeps the verdict on the end of its log', behindItsLog, small, ['erases', needs(large), ...beats(50)], 'Erases', 1],
    ['an erasing codec is not judged again', following, small, ['erases', asked(), ...beats(100), asked()], 'Erases', 1],
    ['a refusal lasts for 40 heartbeats', following, large, [...refuses, ...beats(39)], 'Refuses', 1],
    ['and then expires', following, large, [...refuses, ...beats(40)], 'Expired', 1],
    ['also at an idle leader', leading, large, ['throws', needs(large), ...beats(40)], 'Expired', 1],
    ['a question does not renew it early', following, large, [...refuses, ...beats(37), asked()], 'Refuses', 1],
    ['but just before it expires', following, large, [...refuses, ...beats(38), asked(), ...beats(10)], 'Refuses', 2],
    ['and afterwards', following, large, [...refuses, ...beats(40), 'keeps', asked()], 'Keeps', 2],
    ['a refusal of a small state is renewed without a question', following, small, [...refuses, ...beats(80)], 'Refuses', 3],
    ['a leader repeats a refusal before it writes', leading, large, ['throws', needs(large), 'erases', writes(large)], 'Erases', 2],
  ])('%s', (_, server, applied, moves, verdict, checks) => {
    expect(play(server, applied, moves)).toMatchObject({ verdict, checks })
  })

  it.each<[Encoding, number]>([
    ['throws', 100],
    ['erases', 100 - 16_000],
  ])('if the codec %s after a refusal, the time for which commands were held counts as %d ms', (encoding, heldMs) => {
    const moves: ReadonlyArray<Move> = ['throws', needs(large), { _tag: 'Held' }, ...beats(40), encoding, needs(large)]
    expect(play(leading, large, moves).poll.heldMs).toBe(heldMs)
  })
})

describe('rule 3', () => {
  it.each<Case>([
    ['a refused result shows a codec that has begun to throw', leading, own, [needs(own), 'throws', fails(own)], 'Refuses', 1],
    ['that refusal stands although the leader has written the state', leading, own, ['throws', fails(own), writes(own)], 'Refuses', 2],
    ['until the codec recovers', leading, own, ['throws', fails(own), 'keeps', writes(own)], 'Keeps', 2],
    ['wrong commands cost one check', leading, own, [fails(own), ...beats(39), fails(own)], 'Keeps', 1],
    ['in 40 heartbeats', leading, own, [fails(own), ...beats(40), fails(own)], 'Keeps', 2],
  ])('%s', (_, server, applied, moves, verdict, checks) => {
    expect(play(server, applied, moves)).toMatchObject({ verdict, checks })
  })
})

it.each<[string, Server, ReadonlyArray<Move>, ReadonlyArray<object>]>([
  ['a voter answers with its loss', following, ['throws', asked()], [tell(n2, { _tag: 'Loss', loss: lossOfRefusal })]],
  ['a voter that is behind says so', following, [asked(6)], [tell(n2, { _tag: 'Loss', loss: null })]],
  ['a leader that fits asks no voter', leading, [needs(small), ...beats(1)], []],
  [
    'an erasing leader asks each voter, and says that it erases',
    leading,
    ['erases', needs(small), ...beats(1)],
    [n2, n3].map((to) => tell(to, { _tag: 'LossWanted', index: 0 })),
  ],
  ['an answer wakes the leader', leading, ['erases', needs(small), from(n2, { _tag: 'Loss', loss: 0 })], [{ _tag: 'Wake' }]],
])('%s', (_, server, moves, effects) => {
  expect(play(server, small, moves).effects).toEqual(effects)
})
