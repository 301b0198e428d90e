import { concatMap, defaultIfEmpty, defer, from, map, type Observable, type ObservableInput, of, take } from 'rxjs'
import { type DataKind, kindOfCommands, kindOfSnapshot, signatureBytes } from '../../../src/dataKind.js'
import { logIndex } from '../../../src/raft/ids.js'
import { stateMachineVersionOf, versionOf } from '../../../src/raft/state/configuration.js'
import type { Log } from '../../../src/raft/state/log.js'
import { newestVersion } from '../../../src/raft/state/version.js'
import { refuse } from '../../storage/refuse.js'
import type { OpenStorage, StorageError } from '../../storage/storage.js'

/** What a server says about the data that it can continue. */
export interface DataOwner {
  readonly kind: DataKind
  /** True for a command that a server of this kind has probably written. */
  readonly isOwn: (command: Uint8Array) => boolean
  /** True if the server can continue the data of another kind. A scan can continue a plain state machine's data. */
  readonly takesOver: (other: DataKind, stateMachineVersion: number) => boolean
  /** Gets that other kind, if the log has no command of this one. */
  readonly onTakenOver?: (other: DataKind) => void
}

/**
 * Refuses the data of another kind of server, before this one has a term or an entry. One entry of its own would stop
 * the rightful server for good.
 */
export const refusingForeignData = <Opened extends OpenStorage>(
  storage: { open(): ObservableInput<Opened> },
  owner: DataOwner,
): { open(): Observable<Opened> } => ({
  open: () =>
    from(storage.open()).pipe(
      concatMap((opened) =>
        foreignKindOf(opened, owner).pipe(concatMap((found) => (found === null ? of(opened) : refuse(mistaken(opened, found, owner))))),
      ),
    ),
})

/** The number of commands that are examined at each end of the log. */
const sampleSize = 16

/**
 * Former releases let a server continue any data. So the latest commands come first: a server keeps the data that it
 * has written to. The data of a later release is left to the check of the cluster version, which says more.
 */
const foreignKindOf = ({ recovered: { log, snapshot }, snapshots }: OpenStorage, owner: DataOwner): Observable<DataKind | null> => {
  if (versionOf(log.configuration) > newestVersion || commandsOf(log, 'Last').some(owner.isOwn)) return of(null)
  const first = commandsOf(log, 'First')
  const version = stateMachineVersionOf(log.configuration)
  const found$: Observable<DataKind | null> =
    snapshot === null
      ? of(first.length === 0 ? null : kindOfCommands(first, version))
      : defer(() => snapshots.read(snapshot.ref, 0, signatureBytes)).pipe(take(1), map(kindOfSnapshot), defaultIfEmpty(null))
  return found$.pipe(
    map((found) => {
      if (found === null || found === owner.kind) return null
      if (!owner.takesOver(found, version)) return found
      owner.onTakenOver?.(found)
      return null
    }),
  )
}

const commandsOf = (log: Log, end: 'First' | 'Last'): ReadonlyArray<Uint8Array> => {
  const commands: Uint8Array[] = []
  for (let offset = 0; offset < log.lastIndex - log.base.index && commands.length < sampleSize; offset++) {
    const entry = log.at(logIndex(end === 'First' ? log.base.index + 1 + offset : log.lastIndex - offset))
    if (entry?.kind === 'command') commands.push(entry.command)
  }
  return commands
}

const names: Readonly<Record<DataKind, readonly [what: string, opener: string]>> = {
  Store: ['a store', '`openStore` or `createStore`'],
  KeyValue: ['a key/value store', '`rxraft serve` or `createKvServer`'],
  Scan: ['a scan', '`openRaft` or `createRaft`, and its `scanMachine`'],
  Durable: ['a state machine with files of its own', 'that state machine, or `rxraft serve` if it is a key/value store'],
  Plain: ['a plain state machine', '`openRaft` or `createRaft`, and the state machine or scan that has written it'],
}

const mistaken = ({ path = 'The storage' }: OpenStorage, found: DataKind, { kind }: DataOwner): StorageError => ({
  _tag: 'WrongIdentity',
  message: `${path} holds the data of ${names[found][0]}, and it was opened for ${names[kind][0]}. That data is unchanged. Open it with ${names[found][1]}, or give this server a new data directory.`,
})
