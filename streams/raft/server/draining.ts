import { areFollowersBusy, drainProtocol, holdsProposals } from '../../../src/raft/beside/draining.js'
import { runProtocol } from './runProtocol.js'
import type { DrainingOf } from './wiring.js'

/** Lets a leader that plans to leave stop the proposals of its followers, and wait for those in flight. */
export const drainingFollowers: DrainingOf = (context) => {
  const drain = runProtocol(drainProtocol, context)
  const poll = (): boolean => {
    const server = context.server()
    drain.dispatch({ _tag: 'Polled' })
    return server !== null && areFollowersBusy(drain.state(), server)
  }
  return {
    ...drain,
    isLeaderClosing: (term) => holdsProposals(drain.state(), term, context.scheduler.now()),
    areFollowersBusy: poll,
    pauseFollowers: (ms) => drain.dispatch({ _tag: 'PauseRequested', ms }),
    drainFollowers: () => {
      drain.dispatch({ _tag: 'DrainRequested' })
      return poll()
    },
  }
}
