import { EMPTY } from 'rxjs'
import { awaitsVotes, noSlowVotes, stepSlowVotes } from '../../../src/raft/slowVotes.js'
import type { Inspection } from '../loop/run.js'
import type { ElectionGrace } from './electionGrace.js'
import type { ServerContext } from './wiring.js'

interface AwaitingVotes extends ElectionGrace {
  readonly onStep: (step: Inspection) => void
}

/** A few late votes are normal after a fault. */
const lateElectionsToWarn = 10

const advice = `No leader is elected, because the votes of ${lateElectionsToWarn} elections came after their timeouts. The disks or the links are slow, or Node's thread pool is busy. Set \`tolerateSlowness: true\` and keep \`preVote\` on at every server, or raise \`electionTimeoutMs\`.`

/**
 * Runs `stepSlowVotes`. A server whose settings do not let it wait warns instead, once for each time without a leader.
 */
export const awaitingVotes = ({ state$, tuning, scheduler, warn }: ServerContext): AwaitingVotes => {
  const mayWait = tuning.tolerateSlowness === true && tuning.preVote
  let votes = noSlowVotes
  const isPatient = (): boolean => state$.value !== null && awaitsVotes(votes, state$.value, scheduler.now())
  return {
    isPatient,
    message$: EMPTY,
    takes: (event) => event._tag === 'Received' && event.message._tag === 'PreVote' && isPatient(),
    onStep: (step) => {
      const { lateElections } = votes
      votes = stepSlowVotes(votes, step)
      if (!mayWait && lateElections < lateElectionsToWarn && votes.lateElections === lateElectionsToWarn) warn(advice)
    },
  }
}
