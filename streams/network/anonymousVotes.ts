import { isAnonymous } from '../../src/raft/state/configuration.js'
import type { Server } from '../../src/raft/state/server.js'
import { warn } from '../base/warn.js'
import type { Received } from './inbound.js'
import type { Rejected } from './network.js'

/**
 * If a storage has an incarnation, the first election counts only votes that come with one. Without them the cluster
 * never gets a leader, so the first such vote is reported, also on the console.
 */
export const watchAnonymousVotes = (rejected: (what: Rejected) => void): ((event: Received, server: Server | null) => void) => {
  let isReported = false
  return ({ message, incarnation = null }, server) => {
    if (incarnation !== null || isReported || server === null || server.incarnation === null) return
    if (!('voteGranted' in message) || !isAnonymous(server.log.configuration)) return
    isReported = true
    const reason =
      `${server.id} cannot count the vote of ${message.from}, which came without an incarnation. Let the network pass on each ` +
      'sender’s `incarnation`, and give all servers a storage that has one.'
    warn(reason)
    rejected({ _tag: 'Rejected', from: message.from, kind: 'message', reason })
  }
}
