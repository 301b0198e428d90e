import { either } from 'fp-ts'
import { changed } from '../../../../src/products/kv/auth/changes.js'
import { refusalForRoot } from '../../../../src/products/kv/auth/rights.js'
import { type Auth, editionOf, entriesOf, noAuth } from '../../../../src/products/kv/auth/state.js'
import { within } from '../../../../src/products/kv/auth/within.js'
import { anonymous } from '../../../../src/products/kv/command.js'
import { bytesOfKey, key, keyOfBytes } from '../../../../src/products/service/key.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import { decodeRequest, encodeRequest } from '../../../../src/products/kv/requestCodec.js'
import type { KvResult } from '../../../../src/products/kv/result.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import { logIndex } from '../../../../src/raft/ids.js'
import type { MapUsers, ShardMap } from '../../../../src/products/kv/shards/map.js'
import type { Report } from '../../../../src/products/kv/shards/reports.js'
import type { KvServer } from '../server/kvServer.js'
import { Proposal } from '../../../sinks/proposal.js'
import { utf8 } from '../../../wire/codec.js'

/*
 * A sharded store has one set of users and roles: that of group 0. Its leader publishes them in the map, and the leader
 * of each other group puts them into its log (docs/inside/design.md). So each group checks its requests by itself.
 */

/** The space that a command of the map needs beside the users. */
const envelopeBytes = 512

const requestOf = (auth: Auth): string => keyOfBytes(encodeRequest({ caller: anonymous, command: { _tag: 'TakeUsers', auth } }))

const sizes = new WeakMap<Auth, number>()

/** The bytes of the command that gives these users to the map. */
const bytesInMap = (auth: Auth): number => {
  const bytes = sizes.get(auth) ?? utf8.encode(JSON.stringify(requestOf(auth))).length + envelopeBytes
  sizes.set(auth, bytes)
  return bytes
}

/** True if one command can give all of these users and roles to the map. */
export const fitInMap = (auth: Auth, maxCommandBytes: number): boolean => bytesInMap(auth) <= maxCommandBytes

/**
 * The report of a group whose users are newer than those of the map; null if they are not. Only after a recovery can
 * that be another group than 0. Users that are too large go without their largest entries: a right that was taken away
 * must always reach the shards.
 */
export const newerUsers = ({ users }: ShardMap, group: number, auth: Auth, maxCommandBytes: number): Report | null => {
  const edition = editionOf(auth)
  if (users === undefined ? group !== rootGroup : edition <= users.edition) return null
  return { _tag: 'Users', group: rootGroup, edition, request: requestOf(within(auth, (some) => fitInMap(some, maxCommandBytes))) }
}

/**
 * The server of group 0. It answers `AuthTooLarge` to a change with which the users outgrow the map, and appends
 * nothing. `store` is its state.
 */
export const boundingUsers = (raft: KvServer['raft'], store: () => KvStore, maxCommandBytes: number): KvServer['raft'] => {
  const outgrows = (bytes: Uint8Array): boolean => {
    const { auth, limits } = store()
    // JSON needs up to six bytes for one. So most commands need not be read.
    if (bytesInMap(auth) + 6 * bytes.length + envelopeBytes <= maxCommandBytes) return false
    const read = decodeRequest(bytes)
    if (either.isLeft(read)) return false
    const { user, command } = read.right
    if (command._tag !== 'ChangeAuth' || refusalForRoot(auth, user) !== null) return false
    const next = changed(auth, limits.maxKeyBytes, command.change)
    // A change that adds no entry may take a right away, so it is never refused.
    return typeof next !== 'string' && entriesOf(next) > entriesOf(auth) && !fitInMap(next, maxCommandBytes)
  }
  const refusal = (bytes: Uint8Array): Proposal<KvResult> => {
    const proposal = new Proposal<KvResult>(bytes)
    proposal.end({ _tag: 'Applied', index: logIndex(store().appliedIndex), result: { _tag: 'AuthRefused', reason: 'AuthTooLarge' } })
    return proposal
  }
  return { ...raft, propose: (bytes) => (outgrows(bytes) ? refusal(bytes) : raft.propose(bytes)) }
}

/** The request that gives a group the users in the map; null if it has them, as group 0 has but for a recovery. */
export const usersFor = ({ users }: ShardMap, auth: Auth): Uint8Array | null =>
  users !== undefined && users.edition > editionOf(auth) ? bytesOfKey(key(users.request)) : null

export const authIn = ({ request }: MapUsers): Auth => {
  const read = decodeRequest(bytesOfKey(key(request)))
  return either.isRight(read) && read.right.command._tag === 'TakeUsers' ? read.right.command.auth : nobody
}

/** Users are enabled, and there is none. */
const nobody: Auth = { ...noAuth, isEnabled: true }
