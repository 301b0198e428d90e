import { describe, expect, it } from '@jest/globals'
import { search, type SearchOptions } from '../../../streams/testing/search.js'
import { asksBeforeItsVoteIsOnDisk, commitsOldTerms, countsItselfAtOnce, votesTwice } from '../mistakes.js'

describe('a mistake in the step is found, by a shortest way', () => {
  const found = (options: SearchOptions) => {
    const { counterexample, depth } = search(options)
    if (counterexample === null) throw new Error('nothing found')
    return { ...counterexample, depth }
  }

  it('voting twice in a term', () => {
    const { violation, transcript } = found({ terms: 1, entries: 0, crashes: 0, step: votesTwice })
    expect(violation.invariant).toMatch('Election Safety')
    expect(transcript).toMatchInlineSnapshot(`
     "cluster 3

     timeout n1
     ----
     > ElectionTimedOut 1
       persist #1 T1 vote n1
       ArmElectionTimer 2
       send    n1→n2 RequestVote T1 last 0/0 after #1
       send    n1→n3 RequestVote T1 last 0/0 after #1
       n1 Candidate T1 vote n1 commit 0 log []

     timeout n3
     ----
     > ElectionTimedOut 1
       persist #1 T1 vote n3
       ArmElectionTimer 2
       send    n3→n1 RequestVote T1 last 0/0 after #1
       send    n3→n2 RequestVote T1 last 0/0 after #1
       n3 Candidate T1 vote n3 commit 0 log []

     persist n3 #1
     ----
     released n3→n1 RequestVote T1 last 0/0
     released n3→n2 RequestVote T1 last 0/0
     > Persisted #1
       n3 Candidate T1 vote n3 commit 0 log []

     deliver n3 → n2 #1
     ----
     > n3→n2 RequestVote T1 last 0/0
       persist #1 T1 vote n3
       ArmElectionTimer 2
       send    n2→n3 granted T1 after #1
       n2 Follower  T1 vote n3 commit 0 log []

     persist n2 #1
     ----
     released n2→n3 granted T1
     > Persisted #1
       n2 Follower  T1 vote n3 commit 0 log []

     persist n1 #1
     ----
     released n1→n2 RequestVote T1 last 0/0
     released n1→n3 RequestVote T1 last 0/0
     > Persisted #1
       n1 Candidate T1 vote n1 commit 0 log []

     deliver n1 → n2 #1
     ----
     > n1→n2 RequestVote T1 last 0/0
       persist #2 T1 vote n1
       ArmElectionTimer 3
       send    n2→n1 granted T1 after #2
       n2 Follower  T1 vote n1 commit 0 log []

     persist n2 #2
     ----
     released n2→n1 granted T1
     > Persisted #2
       n2 Follower  T1 vote n1 commit 0 log []

     deliver n2 → n1 #1
     ----
     > n2→n1 granted T1
       persist #2 entries 1… [1]
       ArmHeartbeat 1
       send    n1→n2 AppendEntries T1 prev 0/0 entries [1] commit 0
       send    n1→n3 AppendEntries T1 prev 0/0 entries [1] commit 0
       n1 Leader    T1 vote n1 commit 0 log [1] durable 0

     deliver n2 → n3 #1

     Election Safety: at most one leader can be elected in a given term (§5.2)
     > n2→n3 granted T1
     n1 Leader    T1 vote n1 commit 0 log [1] durable 0
     n2 Follower  T1 vote n1 commit 0 log []
     n3 Leader    T1 vote n3 commit 0 log [1] durable 0"
    `)
  })

  it('committing entries of an older term by counting', () => {
    const { violation } = found({ servers: 2, terms: 2, entries: 0, crashes: 0, duplicates: 0, step: commitsOldTerms })
    expect(violation.invariant).toMatch('only an entry of its own term by counting')
  })

  it('counting a leader that has removed itself (§6)', () => {
    // This step counts every server, so also that leader.
    const { violation } = found({ terms: 1, entries: 0, changes: 1, crashes: 0, duplicates: 0, step: commitsOldTerms })
    expect(violation.invariant).toMatch('what is committed is on the disks of a majority')
  })

  it('counting itself before its disk has it', () => {
    const { violation } = found({ terms: 1, entries: 0, crashes: 0, duplicates: 0, step: countsItselfAtOnce })
    expect(violation.invariant).toMatch('what is committed is on the disks of a majority')
  })

  it('asking for votes before its own is on disk', () => {
    const { violation, depth } = found({ step: asksBeforeItsVoteIsOnDisk })
    expect(violation.invariant).toMatch('nothing is promised before it is on disk')
    expect(depth).toBe(0)
  })
})
