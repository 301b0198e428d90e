import { expect, it } from '@jest/globals'
import type { Message } from '../../src/raft/messages.js'
import { admit } from '../../streams/network/inbound.js'
import { appendEntries, entries, installSnapshot, n3, preVote, proposeReply, requestVote, timeoutNow } from '../raft/servers.js'

/* Messages whose fields are valid, each for itself. No honest server sends them, and the rules rely on that. */

const max = Number.MAX_SAFE_INTEGER
const honest = {
  requestVote: requestVote({ term: 2, lastLogIndex: 1, lastLogTerm: 1 }),
  preVote: preVote({ term: 2, lastLogIndex: 1, lastLogTerm: 1 }),
  appendEntries: appendEntries({ term: 3, prevLogIndex: 1, prevLogTerm: 1, entries: entries(1, 2, 3) }),
  installSnapshot: installSnapshot({ term: 2, lastIncludedIndex: 9, lastIncludedTerm: 2, data: 'x' }),
  proposeReply: proposeReply({ firstIndex: 4, count: 2 }),
  timeoutNow: timeoutNow(),
}

it.each(Object.values(honest))('$_tag of an honest server is received', (message) => {
  expect(admit(message)).toEqual({ _tag: 'Received', message })
})

it('the last chunk of a snapshot may be empty', () => {
  expect(admit({ ...honest.installSnapshot, data: new Uint8Array(), done: true })._tag).toBe('Received')
})

it.each<readonly [keyof typeof honest, object, string]>([
  ['requestVote', { candidateId: n3 }, 'candidateId is not the sender'],
  ['requestVote', { lastLogTerm: 2 }, 'lastLogTerm is not older than term'],
  ['preVote', { candidateId: n3 }, 'candidateId is not the sender'],
  ['preVote', { lastLogTerm: 2 }, 'lastLogTerm is not older than term'],
  ['appendEntries', { leaderId: n3 }, 'leaderId is not the sender'],
  ['appendEntries', { prevLogIndex: max - 2 }, 'the last index is not a safe integer'],
  ['appendEntries', { prevLogTerm: 2 }, 'the terms of entries decrease'],
  ['appendEntries', { entries: entries(2, 1) }, 'the terms of entries decrease'],
  ['appendEntries', { term: 2 }, 'an entry is newer than term'],
  ['appendEntries', { entries: [], prevLogTerm: 4 }, 'an entry is newer than term'],
  ['installSnapshot', { leaderId: n3 }, 'leaderId is not the sender'],
  ['installSnapshot', { lastIncludedIndex: 0 }, 'a snapshot of nothing'],
  ['installSnapshot', { lastIncludedIndex: max }, 'lastIncludedIndex is above'],
  ['installSnapshot', { lastIncludedTerm: 3 }, 'lastIncludedTerm is newer than term'],
  ['installSnapshot', { offset: max }, 'the end of the chunk is not a safe integer'],
  ['installSnapshot', { data: new Uint8Array(), done: false }, 'a chunk of no bytes'],
  ['proposeReply', { firstIndex: 0 }, 'firstIndex and count do not agree'],
  ['proposeReply', { firstIndex: max }, 'the last index is not a safe integer'],
  ['timeoutNow', { leaderId: n3 }, 'leaderId is not the sender'],
])('%s with %j is rejected', (kind, change, reason) => {
  const message: Message = honest[kind]
  const answer = admit({ ...message, ...change })
  expect(answer._tag === 'Rejected' && answer.reason).toContain(reason)
})
