import { from, map, mergeMap, type Observable, of } from 'rxjs'
import { KvReader } from '../../../src/products/kv/bytes.js'
import { decodeRequest } from '../../../src/products/kv/requestCodec.js'
import { readVersion } from '../../../src/products/kv/snapshot.js'
import type { Log } from '../../../src/raft/state/log.js'
import { StoreEntry } from '../../../src/products/store/log/entry.js'
import { statesIn } from '../kv/disk/stateFiles.js'
import type { DiskStorage, OpenDisk } from '../../storage/disk/diskStorage.js'
import { lastly } from '../../storage/disk/lastly.js'
import { stateDirectory } from '../../storage/disk/layout.js'
import { parseMessage } from '../store/page/framing.js'

/** The state machine that a log is for. `Unknown`: it has neither a command nor a snapshot. */
export type LogKind = 'KeyValue' | 'Store' | 'Other' | 'Unknown'

/** A directory does not name its state machine, so its contents must show it. Errors: those of `open()`. */
export const kindOfLog = (storage: DiskStorage): Observable<LogKind> =>
  storage.open().pipe(mergeMap((disk) => kindIn(disk).pipe(lastly(() => disk.close()))))

/** The same for a directory that is open. */
export const kindIn = ({ path, snapshots, recovered: { snapshot, log } }: OpenDisk): Observable<LogKind> => {
  if (statesIn(stateDirectory(path)).length > 0) return of('KeyValue')
  if (snapshot === null) return of(kindOfCommands(log))
  return from(snapshots.read(snapshot.ref, 0, 64)).pipe(map(kindOfSnapshot))
}

const kindOfSnapshot = (beginning: Uint8Array): LogKind => {
  if (/\{"format":\d+,"appliedIndex":\d+,/.test(Buffer.from(beginning).toString('latin1'))) return 'Store'
  const version = readVersion(new KvReader(beginning))
  return version._tag === 'Left' && version.left._tag === 'NoSnapshot' ? 'Other' : 'KeyValue'
}

/** A key/value store begins a history first. In a log without one, every command must be a request. */
const kindOfCommands = (log: Log): LogKind => {
  let kind: LogKind = 'Unknown'
  for (const entry of log) {
    if (entry.kind !== 'command') continue
    const request = decodeRequest(entry.command)
    if (request._tag === 'Left') return beginsStore(log) ? 'Store' : 'Other'
    kind = 'KeyValue'
    if (request.right.command._tag === 'BeginHistory') break
  }
  return kind
}

/** Only a few entries, such as sessions, can come before the one that begins the state. */
const beginsStore = (log: Log): boolean => {
  for (const { kind, command } of log) {
    if (kind !== 'command') continue
    const entry = parseMessage(StoreEntry, Buffer.from(command).toString())
    if (entry === null || entry._tag === 'Begin') return entry !== null
  }
  return false
}
