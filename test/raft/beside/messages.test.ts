import { describe, expect, it } from '@jest/globals'
import { besideIn, type Content, messageTo } from '../../../src/raft/beside/messages.js'
import { messageSeq, term } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { appendEntries, ascii, follower, n1, n2, preVote, propose } from '../servers.js'

const sender = follower({ T: 3 })
const envelope = { from: n1, to: n2 }

describe('the messages of a store keep the form of 0.7.0', () => {
  it.each<[Content, number, ReadonlyArray<string>]>([
    [{ _tag: 'Batch', requests: [ascii('{}')] }, 3, ['', '{}']],
    [{ _tag: 'ClockAsked', askedAt: 12 }, 0, ['', '12']],
    [{ _tag: 'ClockAnswered', askedAt: 12, answeredAt: 34 }, 0, ['', '12', '34']],
    [{ _tag: 'ClockAnswered', askedAt: 12, answeredAt: 34, isFree: true }, 0, ['', '12', '34', 'free']],
    [{ _tag: 'Gossip', text: 'hello' }, 0, ['', 'gossip', 'hello']],
  ])('%j', (content, T, texts) => {
    const message = messageTo(sender, n2, content)
    expect(message).toMatchObject({ _tag: 'Propose', ...envelope, seq: 1, term: T, heard: 0 })
    expect(message._tag === 'Propose' && message.commands.map((bytes) => Buffer.from(bytes).toString())).toEqual(texts)
    expect(besideIn(message)).toEqual({ ...content, ...envelope, term: T })
  })
})

it('a notice arrives with its sender and its term', () => {
  const content: Content = { _tag: 'Hung', lastApplied: 7 }
  expect(besideIn(messageTo(sender, n2, content))).toEqual({ ...content, ...envelope, term: 3 })
})

const answer = (re: number, text: string): Message => ({
  _tag: 'Answer',
  ...envelope,
  re: messageSeq(re),
  term: term(1),
  data: ascii(text),
})

it.each<[string, Message, string | undefined]>([
  ['an AppendEntries', appendEntries({ term: 1 }), undefined],
  ['a pre-vote', preVote({ term: 1 }), undefined],
  ['a forwarded proposal', propose({ term: 1, texts: ['a', ''] }), undefined],
  ['a question', { _tag: 'Ask', ...envelope, seq: messageSeq(1), term: term(1), data: ascii('') }, 'Ask'],
  ['the answer to a question', answer(1, ''), 'Answer'],
  ['a notice of a later release', answer(0, '{"_tag":"Later"}'.padEnd(32)), 'Unknown'],
  ['a notice with a name of every object', answer(0, '{"_tag":"constructor"}'.padEnd(32)), 'Unknown'],
  ['a proposal without a term or a time', propose({ term: 0, texts: [''] }), 'Unknown'],
])('the tag of %s', (_, message, tag) => {
  expect(besideIn(message)?._tag).toBe(tag)
})
