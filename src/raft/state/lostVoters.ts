import { type Incarnation, isNodeId } from '../ids.js'
import { logFrom } from './chunkedLog.js'
import { isAnonymous, withIncarnations } from './configuration.js'
import type { Log } from './log.js'

/** No data directory has this name. So no vote and no acknowledgement of a lost server counts. */
const lostDirectory = '0'.repeat(32) as Incarnation

/**
 * The log of a server whose operator says that the servers `lost` are lost for good. The first election of a cluster
 * then needs every other voter, and these must be a majority (docs/inside/design.md). A lost server comes back as one
 * that lost its disk. After the first election this changes nothing, because the log names every data directory.
 */
export const withLostVoters = (log: Log, lost: ReadonlyArray<string>): Log => {
  const { base, configuration, configurationIndex } = log
  if (lost.length === 0 || !isAnonymous(configuration) || configurationIndex > base.index) return log
  const members = lost.filter(isNodeId).map((id) => ({ id, incarnation: lostDirectory }))
  return logFrom({ ...base, configuration: withIncarnations(configuration, members) }, [...log])
}
