import { it } from '@jest/globals'
import { Subject } from 'rxjs'
import { messageTo } from '../src/raft/beside/messages.js'
import { router } from '../streams/loop/router.js'
import { marblesWith } from './marblesWith.js'
import { appendEntries, follower, n1, n2, preVote, received } from '../test/raft/servers.js'

const marbles = marblesWith(it)
const sender = follower({ id: n2, T: 1 })
const a = received(appendEntries({ term: 1 }))
const events = {
  a,
  p: received(preVote({ term: 2 })),
  F: received(messageTo(sender, n1, { _tag: 'Fitness', missingSlices: 0, unapplied: 0, electionPriority: 1 })),
  x: received(messageTo(sender, n1, { _tag: 'LeaderClosing' })),
}

marbles('the router hands a notice to its owner, and lets a screen drop a message of Raft', ({ hot, expectObservable }) => {
  const network$ = hot('--a--F--p--x--a--', events)
  const forOwner = '    -----F-----------'
  const forRaft = '     --a-----------a--'
  const owner$ = new Subject<string>()
  const protocols = [{ owns: { Fitness: ({ _tag }: { _tag: string }) => owner$.next(_tag) } }, { screens: { PreVote: () => null } }]
  expectObservable(network$.pipe(router({ value: follower({ T: 1 }) }, protocols))).toBe(forRaft, { a })
  expectObservable(owner$).toBe(forOwner, { F: 'Fitness' })
})
