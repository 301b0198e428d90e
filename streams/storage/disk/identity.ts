import { either } from 'fp-ts'
import * as t from 'io-ts'
import { catchError, defer, map, mergeMap, type Observable, of, throwError } from 'rxjs'
import { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { refuse } from '../refuse.js'
import type { StorageError } from '../storage.js'
import { corrupt, hasCode, storageError, whileReading } from './errors.js'
import { type FileSystem, nodeFileSystem } from './fileSystem.js'
import { madeLater, presentFormat, unsupported } from './formats.js'
import { type Handles, handlesOn, readWhole } from './handles.js'
import { identityCopy, identityFile } from './layout.js'
import { lastly } from './lastly.js'
import { originOf, readRecord, recordHeaderBytes, sealRecord } from './record.js'

/** The server that a data directory belongs to. */
export interface Identity {
  readonly id: NodeId
  /** Follows the same rules as the name of a server. */
  readonly clusterId: string
  /** Drawn when the directory was made. The same id with another incarnation is another server. */
  readonly incarnation: Incarnation
  /** The group that the data belongs to. Left out for group 0. */
  readonly group?: number
}

/** The names that go into the checksums of all its files. */
export const namesOf = ({ clusterId, id, incarnation, group }: Identity): ReadonlyArray<string> =>
  group === undefined ? [clusterId, id, incarnation] : [clusterId, id, incarnation, String(group)]

const owner = { id: NodeId, clusterId: NodeId, incarnation: Incarnation }
/** No checksum covers `identity.json`, so every field of its format must be there. */
const IdentityFile = t.union([
  t.strict({ format: t.literal('rxraft data 1'), ...owner }),
  t.strict({ format: t.literal('rxraft data 2'), group: t.number, ...owner }),
])

/** `format` is that of the directory. */
export const encodeIdentity = ({ id, clusterId, incarnation, group = 0 }: Identity, format = presentFormat): Uint8Array =>
  Buffer.from(`${JSON.stringify({ format: `rxraft data ${format}`, group, id, clusterId, incarnation }, null, 2)}\n`)

/** No server is known before this file is read, so its checksum depends on none. */
const copyOrigin = originOf(['identity'])

/** The same bytes as a record (record.ts). So one of the two files is enough, and a changed bit is noticed. */
export const encodeIdentityCopy = (identity: Identity, format = presentFormat): Buffer => {
  const record = Buffer.concat([Buffer.alloc(recordHeaderBytes), encodeIdentity(identity, format)])
  sealRecord(record, 0, record.length, { kind: 'identity', write: 0, last: true, origin: copyOrigin, targetAt: 0 })
  return record
}

/** The bytes of the identity file, from the second copy; null if that is missing or damaged. */
export const identityBytesIn = (copy: Buffer): Buffer | null => {
  const record = readRecord(copy, 0, copyOrigin)
  return record?.kind === 'identity' ? record.payload : null
}

export const decodeIdentity = (bytes: Buffer): Identity | null => {
  const json = either.tryCatch(
    () => JSON.parse(bytes.toString()) as unknown,
    () => null,
  )
  const decoded = either.chainW((value: unknown) => IdentityFile.decode(value))(json)
  if (either.isLeft(decoded)) return null
  const { id, clusterId, incarnation } = decoded.right
  const group = 'group' in decoded.right ? decoded.right.group : 0
  return group === 0 ? { id, clusterId, incarnation } : { id, clusterId, incarnation, group }
}

/**
 * The server that `directory` belongs to. Cold: reads once per subscription, and does not lock.
 *
 * Errors: `NotBootstrapped`, `Unreadable`, `Corrupt`, `Unsupported`.
 */
export const readIdentity = (directory: string, fileSystem: FileSystem = nodeFileSystem): Observable<Identity> =>
  defer(() => {
    const handles = handlesOn(fileSystem)
    return identityIn(handles, directory).pipe(lastly(() => handles.release()))
  })

const notBootstrapped = (directory: string): StorageError =>
  storageError(
    'NotBootstrapped',
    `${directory} holds no server. For a new cluster, make one there with \`rxraft init\`, once, and then start it, ` +
      'or serve with --autopilot. If a member lost its disk, ' +
      'make an empty server with `rxraft init --join`, start it, and admit it in place of the lost one: `rxraft member readmit NAME`.',
  )

/** Only the second copy has a checksum, so it counts if it is good. A bootstrap writes it after the other one. */
export const identityIn = (handles: Handles, directory: string): Observable<Identity> =>
  readWhole(handles, identityCopy(directory)).pipe(
    map(identityBytesIn),
    catchError(() => of(null)),
    mergeMap((bytes) => (bytes === null ? identityFileIn(handles, directory) : of(bytes))),
    mergeMap((bytes) => {
      const path = identityFile(directory)
      const later = madeLater(bytes, 'data')
      if (later !== null) return refuse(unsupported(path, later))
      const identity = decodeIdentity(bytes)
      return identity === null ? refuse(corrupt(path, 0, 'it does not name a server, a cluster and an incarnation')) : of(identity)
    }),
  )

const identityFileIn = (handles: Handles, directory: string): Observable<Buffer> =>
  readWhole(handles, identityFile(directory)).pipe(
    catchError((error: unknown) => (hasCode(error, 'ENOENT') ? refuse(notBootstrapped(directory)) : throwError(() => error))),
    whileReading(identityFile(directory)),
  )
