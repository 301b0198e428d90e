import * as t from 'io-ts'
import { addressText, isSameAddress } from '../../src/raft/state/address.js'
import { done } from '../outcome.js'
import { askOne } from '../replicas/ask.js'
import type { Cluster } from '../replicas/cluster.js'
import { type Asked, askMembers, newestFirst, preferFollowers } from '../replicas/status.js'
import { type Sample, samplesIn } from './samples.js'

export type Surveyed = Asked & {
  readonly name: string
  readonly clusterName: string | null
  /** Null if the replica has not sent its metrics. */
  readonly samples: ReadonlyArray<Sample> | null
}

/** The answers of all members to one poll. */
export interface Survey {
  readonly at: number
  readonly cluster: Cluster
  readonly members: ReadonlyArray<Surveyed>
}

/** Asks the named replicas and the members of the last survey, so that the death of a named one hides no other. */
export const takeSurvey = async (cluster: Cluster, last: Survey | null): Promise<Survey> => {
  const known = (last?.members ?? []).map(({ id, address, status }) => ({ id: status?.id ?? id, address }))
  const others = cluster.replicas.filter(({ address }) => !known.some((one) => isSameAddress(one.address, address)))
  const asked = await askMembers({ ...cluster, replicas: [...known, ...others] })
  const members = await Promise.all(membersAmong(asked).map((one) => withMetrics(cluster, one)))
  return { at: Date.now(), cluster, members: members.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })) }
}

const nameOf = ({ id, address, status }: Asked): string => status?.id ?? id ?? addressText(address)

/** A silent replica counts only while it is a member. Of two addresses of a replica, the one that answers counts. */
const membersAmong = (asked: ReadonlyArray<Asked>): ReadonlyArray<Asked> => {
  const { voters = [], learners = [] } = newestFirst(asked)[0] ?? {}
  const silent = asked.filter((one) => one.status === null && (voters.length === 0 || [...voters, ...learners].includes(nameOf(one))))
  return [...new Map([...silent, ...asked.filter(({ status }) => status !== null)].map((one) => [nameOf(one), one])).values()]
}

export const withMetrics = async (cluster: Cluster, replica: Asked): Promise<Surveyed> => {
  let text = ''
  let clusterName: string | null = null
  const onOutput = (piece: Buffer): Promise<null> => {
    text += piece.toString()
    return Promise.resolve(null)
  }
  const question = { request: { _tag: 'Metrics' }, timeoutMs: 2_000, onOutput, result: t.unknown, onResult: () => done() } as const
  const answer =
    replica.status && (await askOne(cluster, replica, { ...question, onWelcome: (welcome) => (clusterName = welcome.cluster) }))
  return {
    ...replica,
    name: nameOf(replica),
    clusterName,
    samples: answer?._tag === 'Done' ? samplesIn(text) : null,
  }
}

/** The replicas that serve reads, with the leader last. */
export const readersOf = ({ members }: Survey): ReadonlyArray<Asked> =>
  preferFollowers(members.filter(({ status }) => status?.reason === null))
