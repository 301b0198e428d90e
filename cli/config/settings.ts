import { either } from 'fp-ts'
import * as t from 'io-ts'
import { NodeId } from '../../src/raft/ids.js'
import { maxPrefixBytes } from '../../src/products/kv/shards/checks.js'
import { entriesOf } from '../../streams/replica/notation.js'
import { hostName } from '../../streams/base/net/hostName.js'
import type { SettingName } from './names.js'
import { ownAddress, peerNotation, readPeer, readReplica } from './peer.js'

/*
 * Each setting once, as a codec whose name ends the sentence "… is X, not …". Files hold these values as JSON.
 * Environment and flags hold texts; `fromText` turns them into the same form, so one codec checks all three.
 */

const whole = (name: string, min: number, max: number): t.Type<number> =>
  t.refinement(t.number, (n) => Number.isSafeInteger(n) && n >= min && n <= max, name)

const duration = whole('a whole number of milliseconds from 1 to 3,600,000', 1, 3_600_000)

/** Left: the cause, which follows that sentence. */
const explained = <A>(name: string, read: (text: string) => either.Either<string | undefined, A>): t.Type<A> =>
  new t.Type<A>(
    name,
    (_u): _u is A => false,
    (u, context) => {
      const value = typeof u === 'string' ? read(u) : either.left(undefined)
      return either.isLeft(value) ? t.failure(u, context, value.left) : value
    },
    t.identity,
  )

const parsed = <A>(name: string, parse: (text: string) => A | null): t.Type<A> =>
  explained<A>(name, (text) => either.fromNullable(undefined)(parse(text)))

const oneOf = <A extends string>(name: string, words: ReadonlyArray<A>): t.Type<A> =>
  parsed(name, (text) => words.find((word) => word === text) ?? null)

const id = parsed('a name of a-z, 0-9, ".", "_" and "-", at most 64', (text) =>
  either.getOrElse<unknown, NodeId | null>(() => null)(NodeId.decode(text)),
)

const path = parsed('the path of a directory', (text) => (text === '' ? null : text))

const file = parsed('the path of a file', (text) => (text === '' ? null : text))

const host = parsed('a host name or an address', (text) => (/^[^\s/]+$/.test(text) ? hostName(text) : null))

/** The scheme may be missing: it depends on other settings. */
const endpoint = (text: string): string | null => {
  const [, scheme = 'http://', address = ''] = /^(https?:\/\/)?([^/\s]+:\d{1,5})\/?$/.exec(text) ?? []
  return address !== '' && URL.canParse(`${scheme}${address}`) ? text.replace(/\/$/, '') : null
}

/** Half of a surrogate pair has no UTF-8. */
const isPrefix = (text: string): boolean => text !== '' && text.isWellFormed() && Buffer.byteLength(text) <= maxPrefixBytes

const shardPort = (text: string): { readonly prefix: string; readonly port: number } | null => {
  const [, prefix = '', port = ''] = /^(.+)=(\d{1,5})$/.exec(text) ?? []
  return isPrefix(prefix) && Number(port) >= 1 && Number(port) <= 65_535 ? { prefix, port: Number(port) } : null
}

const origin = (text: string): string | null => {
  const ascii = text.replace(/(?<=^https?:\/\/)[^/:[]+/, hostName)
  return URL.canParse(ascii) && new URL(ascii).origin === ascii ? ascii : null
}

/** A list of servers. Of a name that it has twice, the second entry is the mistake. */
const servers = <A extends { readonly id: NodeId | null }>(entry: t.Type<A>): t.Type<ReadonlyArray<A>> => {
  const list = t.refinement(t.readonlyArray(entry), ({ length }) => length > 0, 'a list of servers in which each has a name of its own')
  const validate: t.Validate<unknown, ReadonlyArray<A>> = (given, context) => {
    const read = list.validate(given, context)
    const ids = either.isLeft(read) ? [] : read.right.map((one) => one.id)
    const at = ids.findIndex((name, i) => name !== null && ids.indexOf(name) < i)
    if (at === -1) return read
    const second = t.appendContext(
      context,
      String(at),
      parsed('another server', () => null),
    )
    return t.failure((given as ReadonlyArray<unknown>)[at], second, `the list names ${ids[at]!} twice. Give each server a name of its own`)
  }
  return new t.Type(list.name, list.is, validate, t.identity)
}

const hostNames = t.readonlyArray(
  parsed('a host name without scheme and port', (text) => {
    const name = hostName(text)
    return /^[a-z0-9_-][a-z0-9._-]*$/i.test(name) ? name : null
  }),
)

const endpoints = t.refinement(
  t.readonlyArray(parsed('HOST:PORT, http://HOST:PORT or https://HOST:PORT', endpoint)),
  (list) => list.length > 0,
  'a list of at least one endpoint',
)

const electionTimeoutMs = t.refinement(
  t.readonly(t.strict({ min: duration, max: duration })),
  ({ min, max }) => min <= max,
  'MIN-MAX in milliseconds, with MIN not above MAX',
)

/** The settings by name, in the form of the file. */
export const codecs = {
  id,
  cluster: id,
  peers: servers(explained(peerNotation, readPeer)),
  autopilot: t.boolean,
  mayFound: t.boolean,
  heal: t.boolean,
  address: explained('HOST:PEER-PORT/HTTP-PORT', ownAddress),
  secretFile: file,
  data: path,
  listen: host,
  hostNames,
  peerCa: file,
  peerCert: file,
  peerKey: file,
  cert: file,
  key: file,
  clientCa: file,
  ca: file,
  users: file,
  corsOrigins: t.readonlyArray(parsed('an origin such as https://app.example.org', origin)),
  user: parsed('the name of a user', (text) => (text === '' ? null : text)),
  passwordFile: file,
  dashboard: t.boolean,
  token: parsed('a token of 16 characters or more, without spaces', (text) => (/^\S{16,}$/.test(text) ? text : null)),
  log: oneOf('text or json', ['text', 'json'] as const),
  etcdPort: whole('a port from 1 to 65,535', 1, 65_535),
  etcdShards: t.readonlyArray(parsed('the beginning of a key and a port: /registry/events/=2381', shardPort)),
  etcdProgressMs: duration,
  etcdRequestBytes: whole('a whole number of bytes from 1 to 4,000,000', 1, 4e6),
  shards: t.readonlyArray(parsed('the beginning of a key, from 1 to 4,096 bytes', (text) => (isPrefix(text) ? text : null))),
  lostAfterMs: whole('a whole number of milliseconds from 0 to 86,400,000', 0, 864e5),
  servers: whole('a whole number from 1 to 9', 1, 9),
  lost: t.readonlyArray(id),
  insecure: t.boolean,
  storeUsers: t.boolean,
  openClients: t.boolean,
  endpoints,
  replicas: servers(explained('NAME=HOST:PORT or HOST:PORT', readReplica)),
  portBase: whole('a port from 1 to 65,000', 1, 65_000),
  group: whole('the number of a group', 0, 2 ** 32 - 1),
  timeoutMs: duration,
  heartbeatMs: duration,
  electionTimeoutMs,
  electionPriority: whole('a whole number from 0 to 100', 0, 100),
  state: oneOf('memory or disk', ['memory', 'disk'] as const),
  snapshotEntries: whole('a whole number of log entries from 1 to 1,000,000,000', 1, 1e9),
  snapshotBytes: whole('a whole number of bytes from 1 to 1,000,000,000', 1, 1e9),
  quotaBytes: whole('a whole number of bytes, at least 1,000,000', 1e6, Number.MAX_SAFE_INTEGER),
  autoCompactionMode: oneOf('periodic or revision', ['periodic', 'revision'] as const),
  autoCompactionRetention: parsed('a time such as 30m or 1h30m, a number of hours, or a number of revisions', (text) =>
    /^(\d{1,12}|(\d{1,9}(\.\d+)?(ms|s|m|h))+)$/.test(text) ? text : null,
  ),
  recorderBytes: whole('0, or a whole number of bytes from 1,048,576 to 100,000,000,000', 0, 1e11),
  historyRevisions: whole('a whole number of revisions from 0 to 1,000,000,000', 0, 1e9),
  historyMs: whole('a whole number of milliseconds from 1 to 600,000,000', 1, 6e8),
  hashCheckMs: whole('a whole number of milliseconds from 0 to 604,800,000', 0, 6048e5),
}

/** True if the setting names a file or a directory. */
export const isPath = (name: SettingName): boolean => [path, file].some((codec) => codec === codecs[name])

export type Settings = { readonly [Name in SettingName]?: t.TypeOf<(typeof codecs)[Name]> }

const list = (text: string): unknown => text.split(',').map((item) => item.trim())
/** Leaves a text that is not a number unchanged, so that the message can quote it. */
const number = (text: string): unknown => (/^\d+$/.test(text) ? Number(text) : text)
const flag = (text: string): unknown => (text === 'true' || text === 'false' ? text === 'true' : text)
const range = (text: string): unknown => {
  const found = /^(\d+)-(\d+)$/.exec(text)
  return found === null ? text : { min: Number(found[1]), max: Number(found[2]) }
}

const shapes: Partial<Record<SettingName, (text: string) => unknown>> = {
  peers: entriesOf,
  replicas: entriesOf,
  hostNames: list,
  endpoints: list,
  lost: list,
  corsOrigins: list,
  shards: list,
  etcdShards: list,
  lostAfterMs: number,
  servers: number,
  group: number,
  autopilot: flag,
  mayFound: flag,
  heal: flag,
  dashboard: flag,
  etcdPort: number,
  etcdProgressMs: number,
  etcdRequestBytes: number,
  insecure: flag,
  storeUsers: flag,
  openClients: flag,
  portBase: number,
  timeoutMs: number,
  heartbeatMs: number,
  recorderBytes: number,
  electionTimeoutMs: range,
  electionPriority: number,
  snapshotEntries: number,
  snapshotBytes: number,
  quotaBytes: number,
  historyRevisions: number,
  historyMs: number,
  hashCheckMs: number,
}

/** The JSON value for a text from the environment or a flag. */
export const fromText = (name: SettingName, text: string): unknown => shapes[name]?.(text) ?? text
