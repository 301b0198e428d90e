import { addressText, isSameAddress } from '../../src/raft/state/address.js'
import { Status } from '../../streams/replica/admin/protocol.js'
import { afresh } from '../client/afresh.js'
import type { ReplicaAddress } from '../config/peer.js'
import { done } from '../outcome.js'
import { askOne } from './ask.js'
import type { Cluster } from './cluster.js'
import { causeNotes } from './conditionNotes.js'

export type Asked = ReplicaAddress &
  ({ readonly status: Status } | { readonly status: null; readonly reason: string; readonly message: string })

/** The cluster with its ready followers first. Heavy work at the leader could delay its heartbeats. */
export const followersFirst = async (cluster: Cluster): Promise<Cluster> => ({
  ...cluster,
  replicas: preferFollowers(await askMembers(cluster)),
})

export const preferFollowers = (asked: ReadonlyArray<Asked>): ReadonlyArray<Asked> => {
  const isFollowing = (one: Asked): boolean => one.status?.role === 'Follower' && one.status.reason === null
  return [...asked.filter(isFollowing), ...asked.filter((one) => !isFollowing(one))]
}

/** Asks the named replicas, and then the other members that they know. */
export const askMembers = (cluster: Cluster): Promise<ReadonlyArray<Asked>> =>
  afresh(
    () => askNamedAndOthers(cluster),
    ({ status }) => status !== null,
    ({ id, address }) => askStatus(cluster, { id, address }),
  )

const askNamedAndOthers = async (cluster: Cluster): Promise<ReadonlyArray<Asked>> => {
  const begunAt = performance.now()
  const first = await askAll(cluster, cluster.replicas)
  const isWorthRetry = first.every(({ status }) => status === null) && cluster.timeouts.assumeBusy(performance.now() - begunAt, 1)
  const named = isWorthRetry ? await askAll(cluster, cluster.replicas) : first
  return [...withNames(named), ...(await askAll(cluster, othersOf(named)))]
}

/** Adds the name to each silent replica that was given only by its address. The other replicas know that name. */
const withNames = (asked: ReadonlyArray<Asked>): ReadonlyArray<Asked> => {
  const known = newestFirst(asked)[0]?.addresses ?? []
  return asked.map((one) => (one.status === null ? { ...one, ...known.find(({ address }) => isSameAddress(one.address, address)) } : one))
}

const askAll = (cluster: Cluster, replicas: ReadonlyArray<ReplicaAddress>): Promise<ReadonlyArray<Asked>> =>
  Promise.all(replicas.map((replica) => askStatus(cluster, replica)))

const askStatus = async (cluster: Cluster, replica: ReplicaAddress): Promise<Asked> => {
  const answer = await askOne(cluster, replica, { request: { _tag: 'Status' }, timeoutMs: 2_000, result: Status, onResult: done })
  return answer._tag === 'Done'
    ? { ...replica, status: answer.details as Status }
    : { ...replica, status: null, reason: answer.reason, message: answer.message }
}

export const newestFirst = (asked: ReadonlyArray<Asked>): ReadonlyArray<Status> =>
  asked.flatMap((one) => one.status ?? []).sort((a, b) => b.term - a.term || b.commitIndex - a.commitIndex)

const othersOf = (asked: ReadonlyArray<Asked>): ReadonlyArray<ReplicaAddress> =>
  (newestFirst(asked)[0]?.addresses ?? []).filter(
    ({ id, address }) => !asked.some((one) => one.status?.id === id || isSameAddress(one.address, address)),
  )

/** The members whose address is unknown. On a user's own network, the replicas do not know each other's addresses. */
export const unlocatedAmong = (asked: ReadonlyArray<Asked>): ReadonlyArray<string> => {
  const { voters = [], learners = [] } = newestFirst(asked)[0] ?? {}
  return [...voters, ...learners].filter((member) => !asked.some(({ id, status }) => (status?.id ?? id) === member))
}

export const unlocatedNotes = (asked: ReadonlyArray<Asked>): ReadonlyArray<string> =>
  unlocatedAmong(asked).map((id) => `${id} does not answer at any known address. Start it, or add its \`listen\` to --replicas.`)

/** The sentences about a replica. They leave out each condition that is only the result of another condition. */
export const notesOf = (one: Asked): ReadonlyArray<string> => {
  if (one.status === null) return [`${addressText(one.address)}: ${one.message}`]
  const { id, activation, formerCode, store, archive } = one.status
  return [
    ...causeNotes(one.status),
    activation?.message,
    formerCode?.message,
    store?.hashAlarm,
    archive?.history && `The archive's history is ${archive.history}.`,
    archive?.problem && `${id}: ${archive.problem}`,
  ].flatMap((note) => note ?? [])
}
