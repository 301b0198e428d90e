import * as fc from 'fast-check'
import { deepStrictEqual } from 'node:assert'
import type { RaftEvent } from '../../src/raft/event.js'
import { maxIncludedIndex, maxTerm, maxTermLead } from '../../src/raft/ids.js'
import { checkedStep } from '../../src/raft/invariants.js'
import { Message } from '../../src/raft/messages.js'
import type { Server } from '../../src/raft/state/server.js'
import { OnDisk } from './onDisk.js'
import {
  appendEntries,
  appendEntriesReply,
  candidate,
  entries,
  follower,
  installSnapshot,
  installSnapshotReply,
  leader,
  n1,
  n2,
  n3,
  n4,
  persisted,
  preVote,
  preVoteReply,
  propose,
  proposeReply,
  readIndex,
  readIndexReply,
  received,
  requestVote,
  requestVoteReply,
  termsOf,
  timeout,
  timeoutNow,
} from './servers.js'

/* Messages of a peer that says anything. Each field has a valid value, often at its limit. It does not use jest. */

const bytes = Uint8Array.of(1, 2, 3)

const whole = fc.oneof(
  { weight: 4, arbitrary: fc.nat(12) },
  { weight: 1, arbitrary: fc.constantFrom(maxIncludedIndex, 2 ** 48 - 1, 2 ** 48, Number.MAX_SAFE_INTEGER - 1) },
)
const term = fc.oneof(
  { weight: 4, arbitrary: fc.nat(12) },
  { weight: 1, arbitrary: fc.constantFrom(maxTermLead, 9 + maxTermLead, maxTerm - 1, maxTerm) },
)
const from = fc.constantFrom(n2, n3, n4)
const conflict = fc.option(fc.record({ term: fc.option(whole), index: whole }))
const refusal = fc.constantFrom(null, { _tag: 'Transferring', to: n1 } as const, { _tag: 'Overloaded', limit: 'maxLogBytes' } as const)

export const hostileMessage: fc.Arbitrary<Message> = fc.oneof(
  fc
    .record({
      from,
      seq: whole,
      term,
      lastIncludedIndex: whole,
      older: fc.nat(2),
      offset: fc.oneof(fc.constant(0), whole),
      done: fc.boolean(),
    })
    .map(({ older, lastIncludedIndex, ...rest }) =>
      installSnapshot({ ...rest, lastIncludedIndex, lastIncludedTerm: Math.max(0, rest.term - older), data: 'x' }),
    ),
  fc.record({ from, re: whole, term, offset: whole, matchIndex: whole }).map(installSnapshotReply),
  fc.record({ from, seq: whole, term, lastLogIndex: whole, lastLogTerm: term, transfer: fc.boolean() }).map(requestVote),
  fc.record({ from, re: whole, term, voteGranted: fc.boolean() }).map(requestVoteReply),
  fc.record({ from, seq: whole, term, lastLogIndex: whole, lastLogTerm: term }).map(preVote),
  fc.record({ from, re: whole, term, voteGranted: fc.boolean() }).map(preVoteReply),
  fc.record({ from, re: whole, term, success: fc.boolean(), matchIndex: whole, conflict }).map(appendEntriesReply),
  // The terms of entries rise, and none is newer than the message's. The border checks that (messages.ts).
  fc
    .record({ from, seq: whole, term, prevLogIndex: whole, older: fc.nat(2), count: fc.nat(4), leaderCommit: whole })
    .map(({ older, count, ...rest }) => {
      const prevLogTerm = Math.max(0, Math.min(rest.term, rest.prevLogIndex === 0 ? 0 : rest.term - older))
      return appendEntries({ ...rest, prevLogTerm, entries: entries(...Array.from({ length: count }, () => rest.term)) })
    }),
  fc.record({ from, seq: whole, term }).map(readIndex),
  fc.record({ from, re: whole, term, index: fc.option(whole) }).map(readIndexReply),
  fc.record({ from, seq: whole, term }).map(timeoutNow),
  fc.record({ from, seq: whole, term, heard: whole, texts: fc.array(fc.constant('x'), { minLength: 1, maxLength: 3 }) }).map(propose),
  fc.record({ from, re: whole, term, firstIndex: whole, count: fc.nat(4), refusal }).map(proposeReply),
  fc.record({ from, seq: whole, term }).map((fields) => ({ _tag: 'Ask', to: n1, data: bytes, ...fields }) as unknown as Message),
  fc.record({ from, re: whole, term }).map((fields) => ({ _tag: 'Answer', to: n1, data: bytes, ...fields }) as unknown as Message),
)

/** Some of their entries may be replaced, and some may not. */
export const serversInEveryRole: ReadonlyArray<Server> = [
  follower({ T: 3, log: [1, 1, 3] }),
  follower({ T: 3, log: [1, 1, 3], commit: 2 }),
  follower({ T: maxTerm, log: [1, 1, 3], commit: 3 }),
  candidate({ T: 3, log: [1, 1, 2] }),
  leader({ T: 3, log: [1, 1, 2] }),
]

/**
 * Gives `server` these messages, and a timeout after each. Its disk and its state machine answer at once. Throws if an
 * invariant breaks, or if the disk does not hold its term, its vote and its log afterwards. Returns how many messages
 * the border let through.
 */
export const meetHostile = (server: Server, messages: ReadonlyArray<Message>): number => {
  const disk = new OnDisk(server)
  let now = server
  let met = 0
  const happens = (event: RaftEvent): void => {
    const { server: next, effects } = checkedStep(now, event, 0)
    now = next
    for (const effect of effects) {
      if (effect._tag === 'Persist') disk.write(effect)
      if (effect._tag === 'StoreSnapshot' && effect.last) happens({ _tag: 'SnapshotStored', ref: effect.ref, size: effect.offset + 1 })
      else if (effect._tag === 'StoreSnapshot') happens({ _tag: 'ChunkStored', ref: effect.ref, offset: effect.offset + 1 })
      if (effect._tag === 'Restore') happens({ _tag: 'Applied', index: effect.base.index })
    }
    if (now.writeProgress.pending.length > 0) happens(persisted(now.writeProgress.written))
  }
  for (const message of messages) {
    if (!Message.is(message)) continue
    met++
    happens(received(message))
    happens(timeout(now.counters.electionTimer))
  }
  const { currentTerm, votedFor, log } = disk.read()
  deepStrictEqual(
    { currentTerm, votedFor, terms: termsOf({ log }) },
    { currentTerm: now.currentTerm, votedFor: now.votedFor, terms: termsOf(now) },
  )
  return met
}
