import { foundingBy } from '../../../src/raft/autopilot/bootstrap.js'
import { defaultHealing } from '../../../src/raft/autopilot/healing.js'
import type { AutopilotSettings } from '../../../src/raft/autopilot/state.js'
import type { Directory, Status } from '../../../src/raft/autopilot/status.js'
import { type Incarnation, logIndex, type NodeId, term } from '../../../src/raft/ids.js'
import type { Address } from '../../../src/raft/state/address.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import { step } from '../../../src/raft/step.js'
import { appendEntries, appendEntriesReply, entries, follower, leader, n1, n2, n3, received } from '../servers.js'

/* The replica n1 of the founders n1, n2 and n3, as values: the states of its server, and what the others say. */

const founders = [n1, n2, n3]

export const directoryOf = (id: NodeId): Directory => ({ id, incarnation: id.slice(1).repeat(32) as Incarnation })
export const addressOf = (id: NodeId): Address => ({ host: id, port: 7501 })

export const settings: AutopilotSettings = {
  id: n1,
  cluster: 'shop',
  peers: new Map(founders.map((id) => [id, addressOf(id)])),
  mayFound: true,
  heals: null,
  healing: defaultHealing,
}

export const founding = foundingBy('shop', founders.map(directoryOf))

export const emptyStatus = (id: NodeId): Status => ({
  ...directoryOf(id),
  run: undefined,
  cluster: 'shop',
  peers: founders,
  address: addressOf(id),
  clientAddress: undefined,
  founding: null,
  hasData: false,
  referrals: [],
  expelled: [],
  failureTolerance: null,
  committed: { index: logIndex(0), term: term(0) },
  mayVote: true,
  isPrompt: false,
  missingSlices: 0,
  prospects: [],
  rank: 0,
  stores: true,
  unreached: [],
})

export const statusWithData = (id: NodeId, more: Partial<Status> = {}): Status => ({ ...emptyStatus(id), founding, hasData: true, ...more })

const members = founders.map((id) => ({ ...directoryOf(id), peerAddress: addressOf(id) }))
const log = logFrom({ index: logIndex(0), term: term(0), configuration: { ...votersOnly(founders), voters: members } }, entries(1))
const asMember = (server: Server): Server => ({ ...server, ...directoryOf(n1), log, commitIndex: logIndex(1) })

/** The server at a time. One that follows or leads has just heard n2. */
export const servers = {
  empty: (): Server => ({ ...follower(), ...directoryOf(n1) }),
  leaderless: (): Server => asMember(follower({ T: 1 })),
  following: (now: number): Server => asMember(step(follower({ T: 1 }), received(appendEntries({ term: 1 })), now).server),
  leading: (now: number): Server => asMember(step(leader(), received(appendEntriesReply({ term: 1, re: 3, success: true })), now).server),
}
