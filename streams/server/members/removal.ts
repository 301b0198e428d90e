import { removalProtocol } from '../../../src/raft/beside/removal.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Protocol } from '../../loop/router.js'
import type { Rejected } from '../../network/network.js'
import { type ProtocolContext, runProtocol } from '../life/runProtocol.js'

/** Tells other servers that they are not members, and reports if this server is told so. */
export const runRemoval = (id: NodeId, context: Required<ProtocolContext>, report: (rejected: Rejected) => void): Protocol => {
  const removal = runProtocol(removalProtocol, context, ({ from }) => report(rejectionOf(id, from)))
  return {
    ...removal,
    watch: (arrived) => {
      if (arrived._tag === 'RunHeard') removal.dispatch({ _tag: 'Contacted', by: arrived.heard.id })
      if (arrived._tag !== 'Received') return
      const { _tag, from } = arrived.message
      if (_tag === 'PreVote' || _tag === 'RequestVote') removal.dispatch({ _tag: 'Contacted', by: from })
    },
  }
}

const rejectionOf = (id: NodeId, from: NodeId): Rejected => ({
  _tag: 'Rejected',
  from,
  kind: 'removed',
  reason: `${from} says that ${id} was removed from the cluster. It gets no entries and answers no commands, unless it is added again.`,
})
