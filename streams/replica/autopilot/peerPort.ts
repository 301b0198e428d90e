import type { Observable } from 'rxjs'
import type { PeerAddresses } from '../../../src/raft/autopilot/state.js'
import type { Status } from '../../../src/raft/autopilot/status.js'
import type { Address } from '../../../src/raft/state/address.js'
import type { Network } from '../../network/network.js'

/** The port of a replica for the others: it carries the messages of Raft, and the statuses. */
export interface PeerPort {
  /** The address at which the others reach this replica. It is known by the time that a status is asked for. */
  address(): Address
  /** The network of one cluster. While it is subscribed to, it also answers each status with `answer`. */
  network(clusterId: string, peers$: Observable<PeerAddresses>, answer: (status: Status) => Status): Network
  /**
   * Sends this replica's status to an address, and emits the answer. Fails with an `Error` that says why there is none.
   */
  probe(address: Address, status: () => Status): Observable<Status>
}
