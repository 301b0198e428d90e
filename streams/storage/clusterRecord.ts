import type { Observable } from 'rxjs'
import type { ClusterRecord } from '../../src/raft/autopilot/clusterRecord.js'

export interface ClusterRecordStorage {
  /** It is read while the storage of the log is open. */
  read(): Observable<ClusterRecord>
  /** Completes when it would survive a power loss. One write at a time. */
  write(record: ClusterRecord): Observable<unknown>
}
