import * as t from 'io-ts'
import { Incarnation } from '../ids.js'
import { maxExpelled } from '../state/configuration.js'
import { Founding } from './status.js'

/** The durable state of the autopilot: `cluster.json` in the data directory. */
export const ClusterRecord = t.type({
  founding: t.union([Founding, t.null]),
  /** The data directories that an operator has removed, as far as only statuses have told. */
  expelled: t.readonlyArray(Incarnation),
})
export type ClusterRecord = t.TypeOf<typeof ClusterRecord>

export const noCluster: ClusterRecord = { founding: null, expelled: [] }

/** The identical record, if it has them all. */
export const withExpelled = (record: ClusterRecord, incarnations: ReadonlyArray<Incarnation>): ClusterRecord => {
  // Sorted, so that all replicas keep the same ones at the limit.
  const expelled = [...new Set([...record.expelled, ...incarnations])].sort().slice(-maxExpelled)
  return expelled.join() === record.expelled.join() ? record : { ...record, expelled }
}
