import { filter, mergeMap, noop, type Observable, takeWhile, throwError } from 'rxjs'
import { minIndex } from '../../src/raft/ids.js'
import { leads, type Server } from '../../src/raft/state/server.js'
import { mayBeSameTerm } from '../storage/recoveredTerm.js'
import type { OpenStorage } from '../storage/storage.js'
import { members } from '../../src/raft/state/configuration.js'
import type { AppliedCommand } from './durableStateMachine.js'
import { stateMachineFailed } from './stateMachine.js'

/*
 * The files of a state machine may outlive their cluster. Such a state would take new commands for ones that it has.
 */

/**
 * Makes a check that throws if a founder has a state before it has an entry. A new cluster may use the same terms, so
 * nothing could show that later. Call it before each write. It keeps no log that has entries.
 */
export const founderCheck = (last: AppliedCommand | null, storage: OpenStorage): (() => void) => {
  const { log } = storage.recovered
  if (last === null || last.index === 0 || log.lastIndex > 0) return noop
  return () => {
    if (storage.isFounder?.() ?? members(log.configuration).length > 0) throw beginsAnew(last)
  }
}

/** Fails as soon as the log shows that it does not lead to the last command of a state. Completes when it does. */
export const checkingHistory = (last: AppliedCommand, server$: Observable<Server>): Observable<never> =>
  server$.pipe(
    takeWhile(({ commitIndex }) => commitIndex < last.index, true),
    filter((server) => contradicts(server, last)),
    mergeMap(() => throwError(() => otherHistory(last))),
  )

/** Terms never fall in a log (§5.3), and a leader has every committed entry (§5.4). */
const contradicts = (server: Server, { index, term }: AppliedCommand): boolean => {
  const { log, commitIndex } = server
  if (leads(server) && log.lastIndex < index) return true
  const sure = leads(server) ? index : minIndex(index, commitIndex)
  const found = log.termAt(sure)
  if (found === null || term === 0) return false
  return (sure === index || found > term) && !mayBeSameTerm(found, term)
}

const beginsAnew = ({ index }: AppliedCommand): unknown =>
  stateMachineFailed(
    `The state ends with command ${index}, and this server begins a new cluster with an empty log. Put back its data directory, or move the files of its state machine away.`,
  )

const otherHistory = ({ index }: AppliedCommand): unknown =>
  stateMachineFailed(
    `The state has another command ${index} than the log: it belongs to another cluster, or to the time before a restore or a recovery. Put back the files of this server's state machine, or move them away.`,
  )
