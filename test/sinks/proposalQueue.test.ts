import { expect, it } from '@jest/globals'
import { logIndex, term } from '../../src/raft/ids.js'
import { Proposal } from '../../streams/sinks/proposal.js'
import { ProposalQueue } from '../../streams/sinks/proposalQueue.js'

it('a result for an entry that the log no longer holds reports the commit, and later proposals go on', () => {
  const queue = new ProposalQueue<null>((proposal, event) => proposal.end(event))
  const reported: string[] = []
  const append = (index: number): void => {
    const proposal = new Proposal<null>(new Uint8Array(0))
    proposal.subscribe(({ _tag }) => reported.push(`${_tag} ${index}`))
    proposal.tellAppended(logIndex(index), term(1))
    queue.add(proposal)
  }
  append(1)
  queue.applied(logIndex(1), term(1), null)
  append(2)
  append(3)
  queue.abandonUncommitted()
  expect(reported).toEqual(['Appended 1', 'Committed 1', 'Applied 1', 'Appended 2', 'Appended 3', 'Indeterminate 2', 'Indeterminate 3'])
})
