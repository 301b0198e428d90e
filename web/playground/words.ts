import type { Deed } from '../../streams/testing/playground/script.js'

/** What is done, in words. */
export const describeDeed = (deed: Deed, detail = ''): string => {
  switch (deed) {
    case 'cut':
      return detail === '' ? 'cut off' : `cut from ${detail}`
    case 'heal':
      return detail === '' ? 'heal its links' : `heal its link to ${detail}`
    case 'slow':
      return `its disk takes ${detail} ms`
    case 'wipe':
      return 'wipe its disk'
    case 'lead':
      return 'make it lead'
    case 'propose':
      return `propose ${detail}`
    default:
      return deed
  }
}

const refusals: Readonly<Record<string, string>> = {
  NotLeader: 'the asked server does not lead',
  Stopped: 'the asked server is down',
  NoAnswer: 'it does not answer the leader',
  TimedOut: 'it did not take over in time',
  LeadsAlready: 'it leads already',
  NotVoter: 'it has no vote',
  Transferring: 'the leader is handing over',
  ChangeInFlight: 'another change is in flight',
}

/** Why an action has failed, in words. A rare reason keeps its name in the library. */
export const describeFailure = (tag: string): string => (tag === 'Indeterminate' ? 'outcome unknown' : `refused: ${refusals[tag] ?? tag}`)
