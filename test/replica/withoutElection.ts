import { checkedStep } from '../../src/raft/invariants.js'

/** As the option `step`, it keeps the only voter in the state between its start and its election. */
export const withoutElection: typeof checkedStep = (server, event, at) =>
  event._tag === 'ElectionTimedOut' ? { server, effects: [] } : checkedStep(server, event, at)
