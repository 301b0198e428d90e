import { either } from 'fp-ts'
import { secretsIn } from '../../streams/base/tls/secret.js'
import { secretSockets } from '../../streams/raft/network/tcp/secretSockets.js'
import { plainSockets, type Sockets } from '../../streams/raft/network/tcp/sockets.js'
import { TlsSockets } from '../../streams/raft/network/tcp/tlsSockets.js'
import { credentialsOf } from '../client/credentials.js'
import type { CommandCall } from '../command.js'
import type { ReplicaAddress } from '../config/peer.js'
import { type Outcome, usage } from '../outcome.js'
import { secretIn } from '../server/secret.js'

/** The replicas of `openStore` or `openRaft`, and the way to call them. */
export interface Cluster {
  readonly replicas: ReadonlyArray<ReplicaAddress>
  readonly sockets: Sockets
  /** If it is given, replicas with another name of their cluster get no request. */
  readonly name: string | undefined
  readonly timeoutMs: number | undefined
}

/** Does `work` with the cluster that the settings name. */
export const withCluster = async (call: CommandCall, work: (cluster: Cluster) => Promise<Outcome>): Promise<Outcome> => {
  const { replicas, cluster: name, timeoutMs } = call.settings
  if (replicas === undefined)
    return usage('Usage', 'Say where the replicas are, as in their option `peers`: --replicas n1=10.0.0.1:7501,… or RXRAFT_REPLICAS.')
  const sockets = await socketsFor(call)
  return either.isLeft(sockets) ? sockets.left : work({ replicas, sockets: sockets.right, name, timeoutMs })
}

const socketsFor = async ({ settings, io }: CommandCall): Promise<either.Either<Outcome, Sockets>> => {
  const secret = await secretIn(settings, io.env)
  if (either.isLeft(secret)) return secret
  const { ca, cert, key } = await credentialsOf(settings)
  if ((ca ?? cert ?? key) === undefined)
    return either.right(secret.right === undefined ? plainSockets : secretSockets(secretsIn('secret', secret.right)))
  if (secret.right !== undefined)
    return either.left(usage('Configuration', 'Replicas have a secret or certificates: give only one of the two.'))
  return ca === undefined || cert === undefined || key === undefined
    ? either.left(usage('Configuration', 'Give all of --ca, --cert and --key, with the certificate of a replica.'))
    : either.right(new TlsSockets({ ca, cert, key }))
}
