import type { NodeId } from '../../../src/raft/ids.js'
import { isLoopback } from '../../base/net/interfaces.js'
import type { HandshakeRejection } from '../../network/tcp/refusal.js'
import type { ReplicaHealth } from '../health.js'
import type { ResolvedReplica } from '../options.js'

/** What decides who may use the command line at a replica. */
export interface AdminAccess {
  readonly id: NodeId
  /** True if the port demands a secret or a certificate. */
  readonly isProtected: boolean
  readonly members: ReadonlyArray<NodeId>
}

export const accessOf = (
  { id, secret, tls }: Pick<ResolvedReplica, 'id' | 'secret' | 'tls'>,
  { voters, learners }: Pick<ReplicaHealth, 'voters' | 'learners'>,
): AdminAccess => ({
  id,
  isProtected: Boolean(secret ?? tls),
  members: [...voters, ...learners],
})

/**
 * Why a caller that has passed the handshake gets nothing; null if it may do everything. `mayBe` is true for the names
 * that it has proved: a secret proves all. Clients have certificates of the same authority, so one must name a member.
 * A replica that knows no members yet takes only its own certificate.
 */
export const denialOf = (
  { id, isProtected, members }: AdminAccess,
  host: string,
  mayBe: (peer: NodeId) => boolean,
): HandshakeRejection | null => {
  if (!isProtected) return isLoopback(host) ? null : denied('without a secret or certificates, the command line works only on loopback.')
  return (members.length > 0 ? members : [id]).some(mayBe) ? null : denied('the command line needs a certificate that names a member.')
}

const denied = (reason: string): HandshakeRejection => ({ code: 'certificate', reason })
