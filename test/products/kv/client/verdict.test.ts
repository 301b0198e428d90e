import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { leaseId, revision } from '../../../../src/products/kv/ids.js'
import { serial, sessionId } from '../../../../src/products/service/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { judge } from '../../../../streams/products/kv/client/verdict.js'
import { callerOf, historyOf } from '../../../../streams/products/kv/rest/caller.js'
import { conditionOf, isKnown } from '../../../../streams/products/kv/rest/condition.js'
import { consistencyIn } from '../../../../streams/products/kv/rest/consistency.js'
import { type KvReply, replyMessage, overBudget } from '../../../../streams/products/kv/reply.js'
import type { Delivery } from '../../../../streams/products/kv/transport.js'

const written: KvReply = { _tag: 'Written', revision: revision(2), prevKv: null }
const again = { _tag: 'Again' }
const answered = (...replies: ReadonlyArray<KvReply>): Delivery => ({ _tag: 'Answered', replies })

describe('a client judges what came of a batch', () => {
  const refusal: KvReply = { _tag: 'LeaseNotFound', id: leaseId('000000000000000a') }
  const full: KvReply = { _tag: 'TooManyUnanswered', maxUnanswered: 9 }
  const notLeader: KvReply = { _tag: 'NotLeader', leader: 'n2' }
  const indeterminate: KvReply = { _tag: 'Indeterminate' }

  it.each([
    [written, { _tag: 'Ended', outcome: { _tag: 'Done', answer: written } }, { _tag: 'Leads' }],
    [refusal, { _tag: 'Ended', outcome: { _tag: 'Refused', refusal } }, { _tag: 'Leads' }],
    [{ _tag: 'UnknownSession', session: sessionId(7) }, { _tag: 'SessionEnded' }, { _tag: 'Leads' }],
    [{ _tag: 'OtherHistory' }, { _tag: 'HistoryEnded' }, { _tag: 'Leads' }],
    [full, again, { _tag: 'Busy', why: replyMessage(full) }],
    [{ _tag: 'Overloaded', limit: 'maxReads' }, again, { _tag: 'Busy' }],
    [{ _tag: 'Overloaded', limit: 'maxCommandBytes' }, { _tag: 'Ended', outcome: { _tag: 'Refused' } }, { _tag: 'Leads' }],
    [notLeader, again, { _tag: 'DoesNotLead', leader: 'n2', why: replyMessage(notLeader) }],
    [indeterminate, { _tag: 'InDoubt' }, { _tag: 'DoesNotLead', leader: null, why: replyMessage(indeterminate) }],
  ] as const)('by its replies: %j', (reply, verdict, condition) => {
    expect(judge(2, answered(written, reply))).toMatchObject({ verdicts: [{ _tag: 'Ended' }, verdict], condition })
  })

  const message = 'why'
  const denied: Delivery = { _tag: 'Denied', message }
  it.each([
    [{ _tag: 'Misdirected', leader: 'n2' }, again, again, { _tag: 'DoesNotLead', leader: 'n2' }],
    [{ _tag: 'Busy', message }, again, again, { _tag: 'Busy', why: message }],
    [{ _tag: 'NeverSent', message }, again, again, { _tag: 'Fails', why: message }],
    [
      { _tag: 'Lost', message },
      { _tag: 'InDoubt', why: message },
      { _tag: 'InDoubt', why: message },
      { _tag: 'Fails', why: message },
    ],
    [answered(), { _tag: 'InDoubt' }, { _tag: 'InDoubt' }, { _tag: 'Fails' }],
  ] as const)('without replies: %j', (delivery, alone, together, condition) => {
    expect(judge(1, delivery)).toMatchObject({ verdicts: [alone], condition })
    expect(judge(2, delivery)).toMatchObject({ verdicts: [together, together], condition })
  })

  it('one refusal may be about another command of the batch, so each goes alone', () => {
    expect(judge(1, denied)).toEqual({ verdicts: [{ _tag: 'Ended', outcome: denied }], condition: { _tag: 'Leads' } })
    expect(judge(2, denied)).toEqual({ verdicts: [again, again], condition: { _tag: 'TakesLess' } })
    const tooLarge: Delivery = { _tag: 'TooLarge', message }
    expect(judge(2, tooLarge)).toEqual({ verdicts: [again, again], condition: { _tag: 'TakesLess' } })
    expect(judge(1, tooLarge).verdicts).toMatchObject([{ _tag: 'Ended', outcome: { _tag: 'Refused', message } }])
  })
})

describe('a reply without space for its values', () => {
  const at = { revision: revision(3) }
  const kv = { key: key('a'), value: Uint8Array.of(1), createRevision: revision(2), modRevision: revision(2), version: revision(1) }
  const overloaded = { _tag: 'Overloaded', limit: 'maxAnswerBytes' }
  const indeterminate = { _tag: 'Indeterminate' }
  it.each([
    [{ _tag: 'Got', ...at, kv }, overloaded],
    [{ _tag: 'Ranged', ...at, kvs: [kv], more: false, count: null }, overloaded],
    [{ _tag: 'Written', ...at, prevKv: kv }, indeterminate],
    [{ _tag: 'Deleted', ...at, deleted: 1, prevKvs: [kv] }, indeterminate],
    [{ _tag: 'Conflict', ...at, kv }, indeterminate],
    [{ _tag: 'TxnDone', ...at, succeeded: true, answers: [{ _tag: 'Got', ...at, kv }] }, indeterminate],
  ] as const)('says whether it may have changed something: %j', (reply, instead) => {
    expect(overBudget(reply, 'maxAnswerBytes')).toEqual(instead)
  })

  it.each([
    { _tag: 'Got', ...at, kv: null },
    { _tag: 'Ranged', ...at, kvs: [], more: false, count: 7 },
    { _tag: 'Written', ...at, prevKv: null },
    { _tag: 'Deleted', ...at, deleted: 1, prevKvs: [] },
    { _tag: 'Conflict', ...at, kv: null },
    { _tag: 'TxnDone', ...at, succeeded: true, answers: [] },
    { _tag: 'CompactDone', ...at },
  ] as const)('needs none if it has no values: %j', (reply) => {
    expect(overBudget(reply, 'maxAnswerBytes')).toBe(reply)
  })
})

describe('the headers of a request', () => {
  const right = either.right
  const wrong = either.left(expect.any(String))
  const session = { 'rxraft-session': '7', 'rxraft-serial': '3', 'rxraft-first-unanswered': '2' }

  it.each([
    [{}, right({ _tag: 'Always' })],
    [{ 'if-match': ' "5" ' }, right({ _tag: 'AtRevision', revision: 5 })],
    [{ 'if-match': '*' }, right({ _tag: 'Exists' })],
    [{ 'if-match': 'W/"5"' }, right({ _tag: 'Never' })],
    [{ 'if-none-match': '*' }, right({ _tag: 'AtRevision', revision: 0 })],
    [{ 'if-match': '5' }, wrong],
    [{ 'if-match': '"x"' }, wrong],
    [{ 'if-none-match': '"5"' }, wrong],
    [{ 'if-match': '*', 'if-none-match': '*' }, wrong],
  ])('give the condition of a write: %j', (headers, condition) => {
    expect(conditionOf(headers)).toEqual(condition)
  })

  it.each([
    ['*', true],
    ['"4", W/"5"', true],
    ['"4","6"', false],
    [undefined, false],
  ])('say which versions a reader has: %s', (tags, known) => {
    expect(isKnown({ 'if-none-match': tags }, '"5"')).toBe(known)
  })

  it.each([
    [{}, right({ _tag: 'Anonymous' })],
    [{ 'idempotency-key': 'a' }, right({ _tag: 'Once', idempotencyKey: 'a' })],
    [session, right({ _tag: 'Session', session: sessionId(7), serial: serial(3), firstUnanswered: serial(2) })],
    [{ ...session, 'idempotency-key': 'a' }, wrong],
    [{ ...session, 'rxraft-session': 'x' }, wrong],
    [{ ...session, 'rxraft-serial': undefined }, wrong],
    [{ ...session, 'rxraft-first-unanswered': '-1' }, wrong],
  ])('name the caller: %j', (headers, caller) => {
    expect(callerOf(headers)).toEqual(caller)
  })

  it('name the history, and a query the consistency', () => {
    const history = '9f86d081884c7d65'
    expect([{}, { 'rxraft-history': history }, { 'rxraft-history': 'x' }].map(historyOf)).toEqual([right({}), right({ history }), wrong])
    const words = [undefined, 'linearizable', 'lease', 'stale', 'strong']
    expect(words.map((word) => consistencyIn(word))).toEqual([...['linearizable', 'linearizable', 'lease', 'stale'].map(right), wrong])
  })
})
