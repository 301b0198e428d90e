import { either } from 'fp-ts'
import type { Peer } from '../config/peer.js'
import type { Settings } from '../config/settings.js'
import { type CliOutcome, usage } from '../outcome.js'

/** A single server: its name, its cluster, and its data directory. */
export interface Membership {
  readonly self: Peer
  readonly peers: ReadonlyArray<Peer>
  readonly directory: string
}

/** The facts that `init` and `serve` need. Left: a sentence that says what is missing. */
export const membershipOf = ({ id, peers, data }: Settings): either.Either<CliOutcome, Membership> => {
  if (id === undefined) return either.left(unnamed)
  if (peers === undefined)
    return missing('Who is in the cluster? Say --peers n1=HOST:PEER-PORT/HTTP-PORT,n2=…, RXRAFT_PEERS or "peers" in rxraft.config.json.')
  const self = peers.find((peer) => peer.id === id)
  if (self === undefined)
    return missing(`${id} is not among the peers (${peers.map((peer) => peer.id).join(', ')}): name one of them, or add it.`)
  return either.right({ self, peers, directory: directoryOf(id, data) })
}

export const directoryOf = (id: string, data: string | undefined): string => data ?? `./data/${id}`

const missing = (message: string): either.Either<CliOutcome, never> => either.left(usage('Configuration', message))

export const unnamed = usage('Configuration', 'Which server is this? Say --id NAME, RXRAFT_ID or "id" in rxraft.config.json.')
