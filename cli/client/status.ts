import { either } from 'fp-ts'
import type { Socket } from 'node:net'
import { firstValueFrom, map, race, timer } from 'rxjs'
import { type Connector, originOf } from '../../streams/base/http/connector.js'
import { exchange } from '../../streams/base/http/exchange.js'
import * as t from 'io-ts'
import { Problem } from '../../streams/products/kv/json/problem.js'
import { ReplicaStatus } from '../../streams/products/kv/json/replicas.js'
import { Shards } from '../../streams/products/kv/json/shards.js'
import { copyNotes } from '../view/copies.js'
import { count } from '../view/format.js'
import { hungSentence } from './hung.js'
import { decoded } from './memberLines.js'
import { printable } from '../../streams/base/text/printable.js'

const ServerStatus = t.readonly(
  t.intersection([
    t.type({
      id: t.string,
      role: t.string,
      term: t.number,
      leader: t.union([t.string, t.null]),
      commitIndex: t.number,
      lastApplied: t.number,
      revision: t.number,
      keys: t.number,
    }),
    t.partial({
      /** Servers that it refuses, since they run from a copy of their data directory. */
      copies: t.readonlyArray(t.string),
      /** At the leader: all other members. */
      followers: t.readonlyArray(t.type({ id: t.string })),
      /** While the cluster has had no leader: the servers whose votes the first one needs. */
      neededVotes: t.readonlyArray(t.string),
      /** Servers whose disks are nearly full. */
      alarms: t.readonlyArray(t.string),
      /** For each group whose replicas differ. */
      hashAlarms: t.readonlyArray(t.type({ message: t.string })),
      /** At a machine of a sharded store: its map, and its replicas. */
      shards: Shards,
      replicas: t.readonlyArray(ReplicaStatus),
    }),
  ]),
)
/** The part of a server's status that is printed. */
export type ServerStatus = t.TypeOf<typeof ServerStatus>

/** The status from an endpoint, or left: why there is none. */
export interface Asked {
  readonly endpoint: string
  readonly answer: either.Either<NoStatus, { readonly status: ServerStatus; readonly body: Readonly<Record<string, unknown>> }>
}

/** Why there is no status. `tag` names the server's refusal; `Unavailable`: there was none. */
export interface NoStatus {
  readonly tag: string
  readonly message: string
}

const question = { method: 'GET', path: '/v1/status', headers: {}, body: new Uint8Array(0) } as const
const maxStatusBytes = 16 << 20

/** Asks one server, and never another one instead. */
export const ask = async (connector: Connector, endpoint: string, timeoutMs: number): Promise<Asked> => {
  let socket: Socket | undefined
  const request: Connector['request'] = (to, options) => connector.request(to, options).once('socket', (own) => (socket = own))
  const late$ = timer(timeoutMs).pipe(
    map(() => (socket?.connecting === false ? hungSentence(timeoutMs) : `no answer within ${timeoutMs} ms`)),
  )
  const asked = await firstValueFrom(race(exchange({ request }, originOf(endpoint), question, maxStatusBytes), late$))
  const without = (message: string, tag = 'Unavailable'): Asked => ({ endpoint, answer: either.left({ tag, message }) })
  if (typeof asked === 'string') return without(asked)
  if (asked._tag !== 'Responded') return without(asked.message)
  const body = decoded(t.UnknownRecord, asked.body.toString())
  if (body === null) return without('the server there is no rxraft')
  if (Problem.is(body)) return without(body.error.message, body.error.tag)
  return ServerStatus.is(body)
    ? { endpoint, answer: either.right({ status: body, body }) }
    : without('the server there does not run this version of rxraft')
}

interface Column {
  readonly title: string
  readonly cell: (status: ServerStatus) => string
  readonly pad: 'padStart' | 'padEnd'
}

const columns: ReadonlyArray<Column> = [
  { title: 'SERVER', cell: ({ id }) => id, pad: 'padEnd' },
  { title: 'ROLE', cell: ({ role }) => role.toLowerCase(), pad: 'padEnd' },
  { title: 'TERM', cell: ({ term }) => count(term), pad: 'padStart' },
  { title: 'LEADER', cell: ({ leader }) => leader ?? '–', pad: 'padEnd' },
  { title: 'COMMIT', cell: ({ commitIndex }) => count(commitIndex), pad: 'padStart' },
  { title: 'APPLIED', cell: ({ lastApplied }) => count(lastApplied), pad: 'padStart' },
  { title: 'REVISION', cell: ({ revision }) => count(revision), pad: 'padStart' },
  { title: 'KEYS', cell: ({ keys }) => count(keys), pad: 'padStart' },
]

/**
 * A heading, and a line for each server with its status, or with the reason why it does not answer. Then a line for
 * each server that the others refuse because it runs from a copy of its data directory, a line if disks are nearly
 * full, and one for each hash alarm.
 */
export const statusTable = (asked: ReadonlyArray<Asked>): string => {
  const statuses = asked.flatMap(({ answer }) => (either.isRight(answer) ? [answer.right.status] : []))
  const widths = columns.map(({ title, cell }) => Math.max(title.length, ...statuses.map((status) => cell(status).length)))
  const row = (cellOf: (column: Column) => string): string =>
    columns.map((column, i) => cellOf(column)[column.pad](widths[i] ?? 0)).join('  ')

  const names = asked.map(({ endpoint }) => endpoint.replace(/^https?:\/\//, ''))
  const width = Math.max('ENDPOINT'.length, ...names.map((name) => name.length))
  const lines = asked.map(({ answer }) =>
    either.isLeft(answer) ? printable(answer.left.message) : row(({ cell }) => cell(answer.right.status)),
  )
  return [['ENDPOINT', row(({ title }) => title)] as const, ...lines.map((line, i) => [names[i] ?? '', line] as const)]
    .map(([name, line]) => `${name.padEnd(width)}  ${line}`.trimEnd() + '\n')
    .concat(copiesIn(statuses), strangersIn(statuses), alarmsIn(statuses), hashAlarmsIn(statuses))
    .join('')
}

export const copiesIn = (statuses: ReadonlyArray<ServerStatus>): ReadonlyArray<string> => copyNotes(statuses).map((note) => `${note}\n`)

/** Servers that run, and that the leader does not count among the members. */
const strangersIn = (statuses: ReadonlyArray<ServerStatus>): ReadonlyArray<string> => {
  const [leader] = statuses.filter(({ role }) => role === 'Leader').sort((a, b) => b.term - a.term)
  if (leader?.followers === undefined) return []
  const members = [leader, ...leader.followers].map(({ id }) => id)
  return statuses.flatMap(({ id }) =>
    members.includes(id) ? [] : [`${id} is not a member. If it was removed, stop it. If it is new, say \`rxraft member add\`.\n`],
  )
}

const alarmsIn = (statuses: ReadonlyArray<ServerStatus>): ReadonlyArray<string> => {
  // A server that was cut off may know an old state.
  const [newest] = [...statuses].sort((a, b) => b.lastApplied - a.lastApplied)
  const { alarms = [] } = newest ?? {}
  return alarmLines(alarms)
}

export const alarmLines = (alarms: ReadonlyArray<string>): ReadonlyArray<string> =>
  alarms.length === 0 ? [] : [`The disk is nearly full at ${alarms.join(', ')}. Only deletes are taken until there is room.\n`]

export const hashAlarmsIn = (statuses: ReadonlyArray<ServerStatus>): ReadonlyArray<string> => [
  ...new Set(statuses.flatMap(({ hashAlarms = [] }) => hashAlarms.map(({ message }) => `${message}\n`))),
]

/** Why servers that answer have no leader, and what to do. */
export const withoutLeader = (asked: ReadonlyArray<Asked>): string => {
  const statuses = asked.flatMap(({ answer }) => (either.isRight(answer) ? [answer.right.status] : []))
  const needed = [...new Set(statuses.flatMap(({ neededVotes = [] }) => neededVotes))]
  const silent = needed.filter((id) => !statuses.some((status) => status.id === id)).sort()
  // Before the founding no server knows a user, so a server that runs may refuse to say its name.
  const unnamed = asked.filter(({ answer }) => either.isLeft(answer) && answer.left.tag === 'NoUsers')
  if (silent.length > unnamed.length)
    return `No leader is known. The first election, also after an upgrade, needs every server: start ${silent.join(' and ')}. If a server is lost for good, start the others with --lost NAME (docs/repairs.md says what it means).`
  return needed.length > 0
    ? 'No leader is known yet. The first election needs every server, and all of them run. If it takes more than some seconds, look at their logs: empty servers with an autopilot wait for `rxraft found` or a restore.'
    : 'No leader is known: check that a majority of the servers runs and that they reach each other. If a majority is lost for good, see `rxraft recover --help`.'
}
