import { InvariantViolation } from '../../../src/raft/error.js'
import { after, type NodeId, type Term } from '../../../src/raft/ids.js'
import { printServer } from '../../../src/raft/print.js'
import { type ClusterHistory, clusterProperties } from '../properties.js'
import { keyOfEntry, renamedEntry, type Renaming } from './messages.js'
import { keyOfLog, type SearchedHost } from './host.js'

/* The part of the past that the properties of Figure 3 need. It belongs to a state of the search. */

export const noHistory: ClusterHistory = { leaders: new Map(), committed: new Map() }

/** Checks every property, then remembers the present facts. Returns the same history where nothing is new. */
export const observed = (history: ClusterHistory, hosts: ReadonlyArray<SearchedHost>): ClusterHistory => {
  const cluster = hosts.map(({ server, disk }) => ({ id: server.id, server, disk }))
  for (const { name, holds } of clusterProperties) {
    if (!holds(cluster, history)) throw new InvariantViolation(name, hosts.map(({ server }) => printServer(server)).join('\n'))
  }
  const leaders = new Map<Term, NodeId>(history.leaders)
  const committed = new Map(history.committed)
  for (const { id, role, currentTerm, commitIndex, log } of hosts.map(({ server }) => server)) {
    if (role._tag === 'Leader') leaders.set(currentTerm, id)
    for (let index = commitIndex; index > log.base.index && !committed.has(index); index = after(index, -1))
      committed.set(index, { entry: log.at(index)!, inTerm: currentTerm })
  }
  const isNew = leaders.size > history.leaders.size || committed.size > history.committed.size
  return isNew ? { leaders, committed } : history
}

/** The same text for equal histories, and different texts for different ones. */
export const keyOfHistory = ({ leaders, committed }: ClusterHistory): string => {
  const led = [...leaders].sort(([a], [b]) => a - b).map(([term, id]) => `${term}${id}`)
  const entries = [...committed].sort(([a], [b]) => a - b).map(([index, { entry, inTerm }]) => `${index}=${keyOfEntry(entry)}@${inTerm}`)
  return `${led.join()}|${entries.join()}`
}

export const renamedHistory = ({ leaders, committed }: ClusterHistory, to: Renaming): ClusterHistory => ({
  leaders: new Map([...leaders].map(([term, id]) => [term, to(id)])),
  committed: new Map([...committed].map(([index, known]) => [index, { ...known, entry: renamedEntry(known.entry, to) }])),
})

/** The facts of a host that the properties look at. */
export const viewOf = ({ server: { role, currentTerm, commitIndex, log }, disk }: SearchedHost): string =>
  `${role._tag === 'Leader'} ${currentTerm} ${commitIndex} ${keyOfLog(log)} ${keyOfLog(disk.log)}`
