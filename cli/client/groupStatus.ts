import { either } from 'fp-ts'
import { mapGroup } from '../../src/products/kv/shards/map.js'
import type { Connector } from '../../streams/base/http/connector.js'
import type { ReplicaStatus } from '../../streams/products/kv/json/replicas.js'
import type { Shards } from '../../streams/products/kv/json/shards.js'
import { groupEndpoint } from '../../streams/products/kv/transport.js'
import { columns } from '../view/columns.js'
import { count } from '../view/format.js'
import { listed } from '../view/directory.js'
import { printable } from '../../streams/base/text/printable.js'
import { alarmLines, ask, type Asked, copiesIn, hashAlarmsIn, type ServerStatus } from './status.js'

/* The status of a sharded store: that of each machine, and that of each group. */

type MapGroup = Shards['groups'][number]

/** A group as its leader has it, or else a replica that knows the leader. */
export interface GroupStatus extends Pick<ReplicaStatus, 'group' | 'leader' | 'term' | 'revision' | 'keys'> {
  readonly prefix: string
  /** False while it waits for its keys. */
  readonly serves: boolean
  readonly voters: ReadonlyArray<string>
}

export interface ShardsStatus {
  readonly shards: Shards
  readonly groups: ReadonlyArray<GroupStatus>
  readonly mapLeader: string | null
  /** A sentence for each replica that has stopped. */
  readonly failures: ReadonlyArray<string>
}

const statusesOf = (asked: ReadonlyArray<Asked>): ReadonlyArray<ServerStatus> =>
  asked.flatMap(({ answer }) => (either.isRight(answer) ? [answer.right.status] : []))

/** Null if the store has no shards. A group that none of these machines has is asked through one of them. */
export const shardsStatus = async (connector: Connector, asked: ReadonlyArray<Asked>, timeoutMs: number): Promise<ShardsStatus | null> => {
  const statuses = statusesOf(asked)
  const ledIn = (group: number): ReplicaStatus | undefined =>
    statuses
      .flatMap(({ id, replicas = [] }) =>
        replicas.filter((one) => one.group === group && one.leader !== null).map((one) => ({ id, ...one })),
      )
      .sort((a, b) => b.term - a.term || Number(b.id === b.leader) - Number(a.id === a.leader))[0]
  const mapLeader = ledIn(mapGroup)?.leader ?? null
  const [newest] = statuses
    .filter(({ shards }) => shards !== undefined && shards.epoch > 0)
    .sort((a, b) => b.shards!.epoch - a.shards!.epoch || Number(b.id === mapLeader) - Number(a.id === mapLeader))
  if (newest?.shards === undefined) return null
  const { shards } = newest
  const endpointOf = (id: string): ReadonlyArray<string> =>
    asked.flatMap(({ endpoint, answer }) => (either.isRight(answer) && answer.right.status.id === id ? [endpoint] : []))
  /** A machine without a running replica of the group passes the question on. */
  const askFor = async ({ group }: MapGroup): Promise<ServerStatus | undefined> => {
    const passing = statuses.find(({ replicas: own }) => own?.every((one) => one.group !== group || one.failure !== undefined))
    const endpoints = passing === undefined ? [] : endpointOf(passing.id)
    const answers = await Promise.all(endpoints.map((endpoint) => ask(connector, groupEndpoint(endpoint, group), timeoutMs)))
    return statusesOf(answers).find(({ leader }) => leader !== null)
  }
  const statusOf = async (one: MapGroup): Promise<GroupStatus> => {
    const { leader = null, term = 0, revision = 0, keys = 0 } = ledIn(one.group) ?? (await askFor(one)) ?? {}
    const voters = Object.keys(one.replicas).filter((id) => one.replicas[id] !== 'Ready')
    return { group: one.group, prefix: one.prefix, serves: one.keys !== 'Wanted', voters: voters.sort(), leader, term, revision, keys }
  }
  const failures = statuses.flatMap(({ id, replicas = [] }) =>
    replicas.flatMap(({ group, failure }) =>
      failure === undefined ? [] : [`The replica of group ${group} on ${id} has stopped: ${failure}`],
    ),
  )
  return { shards, groups: await Promise.all(shards.groups.map(statusOf)), mapLeader, failures }
}

/** A table of the machines, a table of the groups, and a line for each trouble. */
export const shardsTables = (asked: ReadonlyArray<Asked>, { shards, groups, mapLeader, failures }: ShardsStatus): string => {
  const statuses = statusesOf(asked)
  const numbers = (some: ReadonlyArray<GroupStatus>): string => some.map(({ group }) => group).join(',') || '–'
  const machines = asked.map(({ endpoint, answer }) => {
    const name = endpoint.replace(/^https?:\/\//, '')
    if (either.isLeft(answer)) return [name, '–', '–', '–', answer.left.message]
    const { id } = answer.right.status
    const note = !Object.hasOwn(shards.machines, id)
      ? 'no member: stop it, or say `rxraft shards join`'
      : id === mapLeader
        ? 'leads the map'
        : ''
    return [
      name,
      id,
      numbers(groups.filter(({ voters }) => voters.includes(id))),
      numbers(groups.filter(({ leader }) => leader === id)),
      note,
    ]
  })
  const rows = groups.map(({ group, prefix, serves, leader, term, voters, revision, keys }) => [
    String(group),
    `${prefix || 'all others'}${serves ? '' : ' (waits)'}`,
    voters.join(','),
    ...(leader === null ? ['–', '–', '–', '–'] : [leader, count(term), count(revision), count(keys)]),
  ])
  const silent = Object.keys(shards.machines).filter(
    (id) => shards.machines[id]!.isSilent === true && !statuses.some((one) => one.id === id),
  )
  return [
    columns([['ENDPOINT', 'SERVER', 'GROUPS', 'LEADS', ''], ...machines]),
    '\n',
    columns([['GROUP', 'PREFIX', 'REPLICAS', 'LEADER', 'TERM', 'REVISION', 'KEYS'], ...rows]),
    ...(silent.length === 0 || mapLeader === null ? [] : [`The leader of the map hears nothing from ${listed(silent)}.\n`]),
    ...failures.map((failure) => `${printable(failure)}\n`),
    ...copiesIn(statuses),
    ...alarmLines([...new Set(statuses.flatMap(({ alarms = [] }) => alarms))].sort()),
    ...hashAlarmsIn(statuses),
  ].join('')
}

/** The keys that are not served, and what to do; null if each group and the map have a leader. */
export const withoutLeaders = ({ groups, mapLeader }: ShardsStatus): string | null => {
  const lost = groups.filter(({ serves, leader }) => serves && leader === null)
  const sentenceOf = ({ group, prefix, voters }: GroupStatus): string => {
    const keys = prefix === '' ? 'the keys without a shard of their own' : `the keys that begin with ${JSON.stringify(prefix)}`
    return `Group ${group} has no leader, so ${keys} are not served: it needs a majority of ${listed(voters)}.`
  }
  const sentences = lost.slice(0, maxNamed).map(sentenceOf)
  if (lost.length > maxNamed) sentences.push(`${lost.length - maxNamed} more groups have none.`)
  if (mapLeader === null)
    return [
      ...sentences,
      'The map has no leader, so no replica can move: check that a majority of the machines runs. If it is lost for good, see `rxraft recover --help`.',
    ].join(' ')
  return lost.length === 0
    ? null
    : [...sentences, `If a majority is lost for good, say \`rxraft shards recover ${lost[0]!.group}\`.`].join(' ')
}

const maxNamed = 10
