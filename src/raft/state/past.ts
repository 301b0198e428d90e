import { logIndex } from '../ids.js'
import type { Server } from './server.js'

/**
 * The last command up to `last` that a new leader must apply before its state is current. Without
 * `leaderNoop`, entries that are not committed yet wait for the next proposal, so they do not count.
 */
export const endOfPast = ({ log, commitIndex, settings }: Server, last: number = log.lastIndex): number => {
  let index = settings.leaderNoop ? last : Math.min(last, commitIndex)
  while (index > log.base.index && log.at(logIndex(index))!.kind !== 'command') index--
  return index
}

/** The same at any time of a leader's term. */
export const endOfFormerTerms = (server: Server): number => endOfPast(server, server.log.firstIndexOf(server.currentTerm) - 1)
