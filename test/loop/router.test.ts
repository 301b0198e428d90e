import { describe, expect, it } from '@jest/globals'
import { from, of } from 'rxjs'
import { type Content, messageTo } from '../../src/raft/beside/messages.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { messageSeq, type NodeId, term } from '../../src/raft/ids.js'
import type { Message } from '../../src/raft/messages.js'
import { type Protocol, router, withProtocols } from '../../streams/loop/router.js'
import { appendEntries, ascii, follower, n1, n2, n4, preVote, received, unreachable } from '../raft/servers.js'

const state$ = { value: follower({ T: 1 }) }
const told = (content: Content, id: NodeId = n2): RaftEvent => received(messageTo(follower({ id, T: 1 }), n1, content))
const envelope = (sender: NodeId) => ({ from: sender, to: n1, term: term(1), data: ascii('') })
const ask = (sender: NodeId = n2): RaftEvent => received({ _tag: 'Ask', seq: messageSeq(1), ...envelope(sender) })
const answer = (sender: NodeId = n2): RaftEvent => received({ _tag: 'Answer', re: messageSeq(1), ...envelope(sender) })
const batch: Content = { _tag: 'Batch', requests: [] }

/** The events that reach Raft. */
const routed = (protocols: ReadonlyArray<Protocol>, ...events: ReadonlyArray<RaftEvent>): ReadonlyArray<RaftEvent> => {
  const passed: RaftEvent[] = []
  from(events)
    .pipe(router(state$, protocols))
    .subscribe((event) => passed.push(event))
  return passed
}

describe('a message beside Raft', () => {
  it.each<[string, (sender: NodeId) => RaftEvent, boolean]>([
    ['Removed', (id) => told({ _tag: 'Removed', commitIndex: 1 }, id), true],
    ['Hung', (id) => told({ _tag: 'Hung', lastApplied: 1 }, id), true],
    ['Answer', answer, true],
    ['Ask', ask, false],
    ['LeaderClosing', (id) => told({ _tag: 'LeaderClosing' }, id), false],
    ['Pause', (id) => told({ _tag: 'Pause', ms: 0 }, id), false],
    ['Batch', (id) => told(batch, id), false],
    ['Gossip', (id) => told({ _tag: 'Gossip', text: '' }, id), false],
  ])('goes only to its owner, which hears a stranger or not: %s', (tag, sentBy, hearsStranger) => {
    const senders: NodeId[] = []
    const owner = { owns: { [tag]: ({ from: sender }: Pick<Message, 'from'>) => senders.push(sender) } }
    expect(routed([{}, owner], sentBy(n2), sentBy(n4))).toEqual([])
    expect(senders).toEqual(hearsStranger ? [n2, n4] : [n2])
  })

  it.each([told({ _tag: 'LeaderClosing' }), told({ _tag: 'Gossip', text: '' })])('is dropped without an owner: %#', (event) => {
    expect(routed([{}], event)).toEqual([])
  })

  it.each([told(batch), ask(), answer()])('goes to Raft without an owner, if Raft knows it too: %#', (event) => {
    expect(routed([{}], event)).toEqual([event])
  })

  it('goes on to Raft at a bare loop, which has no protocols', () => {
    expect(routed([], told({ _tag: 'LeaderClosing' }))).toHaveLength(1)
  })

  it('cannot have two owners', () => {
    const owner: Protocol = { owns: { Hung: () => undefined } }
    expect(() => router(state$, [owner, owner])).toThrow('Two protocols claim the message Hung')
  })
})

it('a watcher sees what a screen drops, wherever it stands in the list', () => {
  const seen: string[] = []
  const protocols: Protocol[] = [{ screens: { PreVote: () => null } }, { watch: ({ _tag }) => seen.push(_tag) }]
  const passing = [received(appendEntries({ term: 1 })), unreachable(n2)]
  expect(routed(protocols, received(preVote({ term: 2 })), told({ _tag: 'LeaderClosing' }), ...passing)).toEqual(passing)
  expect(seen).toEqual(['Received', 'LeaderClosing', 'Received', 'Unreachable'])
})

it('an ignored event reaches neither Raft, nor a watcher, nor an owner', () => {
  const seen: string[] = []
  const note = ({ _tag }: { readonly _tag: string }): number => seen.push(_tag)
  const protocols: Protocol[] = [{ watch: note, owns: { LeaderClosing: note } }, { ignores: ({ _tag }) => _tag === 'Received' }]
  expect(routed(protocols, received(appendEntries({ term: 1 })), told({ _tag: 'LeaderClosing' }), unreachable(n2))).toEqual([
    unreachable(n2),
  ])
  expect(seen).toEqual(['Unreachable'])
})

it('the network gets the messages of the protocols, and those of Raft that none withholds', () => {
  const notice = messageTo(state$.value, n2, { _tag: 'LeaderClosing' })
  const protocols: Protocol[] = [{ message$: of(notice) }, { withholds: ({ _tag }) => _tag === 'PreVote' }]
  const sent: string[] = []
  const watched: string[] = []
  protocols.unshift({ watchSent: ({ _tag }) => watched.push(_tag) })
  withProtocols(of(preVote({ term: 2 }), appendEntries({ term: 1 })), protocols).subscribe(({ _tag }) => sent.push(_tag))
  expect(sent).toEqual(['AppendEntries', 'Answer'])
  expect(watched).toEqual(sent)
})
