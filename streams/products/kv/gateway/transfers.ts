import { map, type Observable, of } from 'rxjs'
import type { RequestUser } from '../../../../src/products/kv/auth/commands.js'
import type { Peers, Refused, TransferEnd } from './peers.js'

/** How a transfer ended. `NotLeader`: nothing was done, since no leader is known that can be asked. */
export type TransferOutcome = Exclude<TransferEnd, { readonly _tag: 'Stopped' }> | Refused

/**
 * Brings a leadership transfer to the leader, once. It is not tried again: the operator sees the outcome and can ask
 * again.
 */
export const transferThrough = (
  peers: Pick<Peers, 'transfer'>,
  { to, user }: { readonly to: string | null; readonly user: RequestUser | null },
  leader: string | null,
): Observable<TransferOutcome> => {
  const end$ = leader === null ? null : peers.transfer(leader, to, user)
  return end$ === null
    ? of({ _tag: 'NotLeader', leader: null })
    : end$.pipe(map((end) => (end._tag === 'Stopped' ? { _tag: 'NotLeader', leader: null } : end)))
}
