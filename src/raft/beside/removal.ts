import { absurd } from '../../absurd.js'
import type { Transition } from '../../transition.js'
import type { NodeId } from '../ids.js'
import { type Configuration, isNamed, members } from '../state/configuration.js'
import { leads, type Server } from '../state/server.js'
import type { Moment } from '../waits.js'
import type { BesideOf } from './messages.js'
import { type PureProtocol, type Tell, tell } from './protocol.js'

/*
 * A leader sends nothing to a server that it has removed (§6), so that server's log names it for ever. It is told
 * by a notice with the sender's commitIndex.
 */

export interface Removal {
  /** The last configuration that was the latest and committed. */
  readonly stable: Configuration | null
  /** This server's configuration when it last reported its own removal. */
  readonly reported: Configuration | null
}

export type RemovalEvent =
  | BesideOf<'Removed'>
  | { readonly _tag: 'Moved' }
  /** Another server has connected, or asks for a vote. It may have missed the notice of its leader. */
  | { readonly _tag: 'Contacted'; readonly by: NodeId }

/** This server was removed, as `from` says. */
export interface ReportRemoval {
  readonly _tag: 'ReportRemoval'
  readonly from: NodeId
}

const stepRemoval = (removal: Removal, event: RemovalEvent, { server }: Moment): Transition<Removal, Tell | ReportRemoval> => {
  const { configuration } = server.log
  switch (event._tag) {
    case 'Moved': {
      if (!hasNewStable(removal, server)) return [removal, []]
      const former = removal.stable !== null && leads(server) ? members(removal.stable) : []
      return [{ ...removal, stable: configuration }, former.flatMap((id) => tellIfRemoved(server, id))]
    }
    case 'Contacted':
      return [removal, tellIfRemoved(server, event.by)]
    case 'Removed':
      if (!isNews(event, server) || removal.reported === configuration) return [removal, []]
      return [{ ...removal, reported: configuration }, [{ _tag: 'ReportRemoval', from: event.from }]]
    default:
      return absurd(event)
  }
}

export const removalProtocol: PureProtocol<Removal, RemovalEvent, ReportRemoval> = {
  owns: ['Removed'],
  initial: { stable: null, reported: null },
  eventAt: (removal, server) => (hasNewStable(removal, server) ? { _tag: 'Moved' } : null),
  step: stepRemoval,
}

/** False while `Moved` changes nothing. */
const hasNewStable = ({ stable }: Removal, { log, commitIndex }: Server): boolean =>
  log.configuration !== stable && log.configurationIndex <= commitIndex

/** Only a committed configuration is certain. A server that joins may know none yet. */
const tellIfRemoved = ({ id, log, commitIndex }: Server, to: NodeId): ReadonlyArray<Tell> => {
  const all = members(log.configuration)
  const isCertain = log.configurationIndex <= commitIndex && commitIndex > 0 && all.length > 0
  return isCertain && !all.includes(to) && to !== id ? [tell(to, { _tag: 'Removed', commitIndex })] : []
}

/**
 * The sender may be behind: its word counts only if it has committed as far as the entry that names this server. A
 * server without entries has not joined yet, whatever its first configuration says.
 */
const isNews = ({ to, commitIndex }: BesideOf<'Removed'>, { id, incarnation, log }: Server): boolean => {
  const hasJoined = log.lastIndex > 0 && members(log.configuration).includes(id) && isNamed(log.configuration, id, incarnation)
  return to === id && hasJoined && commitIndex >= log.configurationIndex
}
