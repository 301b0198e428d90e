import { addressText, isSameAddress } from '../../src/raft/state/address.js'
import { Status } from '../../streams/open/admin/protocol.js'
import type { Command } from '../command.js'
import type { ReplicaAddress } from '../config/peer.js'
import { type Details, done, refused } from '../outcome.js'
import { print } from '../print.js'
import { columns } from '../view/columns.js'
import { count, size } from '../view/format.js'
import { printable } from '../../streams/base/text/printable.js'
import { adviceOn, whyNoLeader } from './advice.js'
import { askOne, reasonOf } from './ask.js'
import { type Cluster, withCluster } from './cluster.js'

export type Asked = ReplicaAddress &
  ({ readonly status: Status } | { readonly status: null; readonly reason: string; readonly message: string })

/** `rxraft status --replicas`. */
export const status: Command = (call) =>
  withCluster(call, async (cluster) => {
    const asked = await askMembers(cluster)
    const answers = newestFirst(asked)
    // Replicas that were cut off may name an old leader.
    const leader = answers.find((one) => one.leader !== null)?.leader ?? null
    const advice = adviceOn(answers)
    const details = { leader, servers: asked.map(detailsOf), advice }
    const text =
      columns([titles, ...asked.map(cellsOf)]) +
      [...new Set(asked.flatMap(notesOf)), ...advice].map((note) => `${printable(note)}\n`).join('')
    if (leader !== null) return done(details, text)
    const failures = asked.filter((one) => one.status === null)
    if (failures.length === asked.length)
      return refused(reasonOf(failures), ['No replica gives its status.', ...asked.flatMap(notesOf)].join('\n'), details)
    if (!call.json) await print(call.io.stdout, text)
    return refused('NoLeader', printable(whyNoLeader(answers)), details)
  })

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
export const askMembers = async (cluster: Cluster): Promise<ReadonlyArray<Asked>> => {
  const named = await askAll(cluster, cluster.replicas)
  return [...named, ...(await askAll(cluster, othersOf(named)))]
}

const askAll = (cluster: Cluster, replicas: ReadonlyArray<ReplicaAddress>): Promise<ReadonlyArray<Asked>> =>
  Promise.all(
    replicas.map(async (replica): Promise<Asked> => {
      const answer = await askOne(cluster, replica, { request: { _tag: 'Status' }, timeoutMs: 2_000, result: Status, onResult: done })
      return answer._tag === 'Done'
        ? { ...replica, status: answer.details as Status }
        : { ...replica, status: null, reason: answer.reason, message: answer.message }
    }),
  )

export const newestFirst = (asked: ReadonlyArray<Asked>): ReadonlyArray<Status> =>
  asked.flatMap((one) => one.status ?? []).sort((a, b) => b.term - a.term || b.commitIndex - a.commitIndex)

const othersOf = (asked: ReadonlyArray<Asked>): ReadonlyArray<ReplicaAddress> =>
  (newestFirst(asked)[0]?.addresses ?? []).filter(
    ({ id, address }) => !asked.some((one) => one.status?.id === id || isSameAddress(one.address, address)),
  )

const detailsOf = (one: Asked): Details => ({ endpoint: addressText(one.address), ...(one.status ?? { error: one.message }) })

const roleOf = ({ id, role, learners, options }: Status): string | null => {
  if (!learners.includes(id)) return role?.toLowerCase() ?? null
  return options?.mayVote === false ? 'non-voter' : 'learner'
}

const cells: Readonly<Record<string, (status: Status) => string | null>> = {
  ROLE: roleOf,
  TERM: ({ term }) => count(term),
  LEADER: ({ leader }) => leader,
  COMMIT: ({ commitIndex }) => count(commitIndex),
  APPLIED: ({ lastApplied }) => count(lastApplied),
  READY: ({ reason }) => (reason === null ? 'yes' : 'no'),
  VERSION: ({ version }) => version?.toString() ?? null,
  STATE: ({ store }) => store && size(store.bytes),
}
const titles = ['ADDRESS', 'REPLICA', ...Object.keys(cells)]

const cellsOf = (one: Asked): ReadonlyArray<string> =>
  [addressText(one.address), one.status?.id ?? one.id, ...Object.values(cells).map((cell) => one.status && cell(one.status))].map(
    (text) => text ?? '–',
  )

/**
 * A sentence for each condition of a replica. One about the whole cluster is the same at each, and so is shown once.
 */
export const conditionNotes = ({ id, reason, conditions = [] }: Status): ReadonlyArray<string> => [
  ...(reason === null ? [] : [`${id} is not ready. ${reason}`]),
  ...conditions
    .filter(({ message }) => reason?.includes(message) !== true)
    .map(({ _tag, message }) => (_tag === 'NoCommits' || message.startsWith(`${id} `) ? message : `${id}: ${message}`)),
]

export const notesOf = (one: Asked): ReadonlyArray<string> => {
  if (one.status === null) return [`${addressText(one.address)}: ${one.message}`]
  const { id, activation, formerCode, store, archive } = one.status
  return [
    ...conditionNotes(one.status),
    activation?.message,
    formerCode?.message,
    store?.hashAlarm,
    archive?.history && `The archive's history is ${archive.history}.`,
    archive?.problem && `${id}: ${archive.problem}`,
  ].flatMap((note) => note ?? [])
}
