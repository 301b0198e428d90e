import { either } from 'fp-ts'
import { exhaustMap, filter, firstValueFrom, from, map, mergeMap, of, takeUntil, timer } from 'rxjs'
import { applyAll } from '../../src/products/kv/apply.js'
import { decodeSnapshot, snapshotErrorMessage } from '../../src/products/kv/snapshot.js'
import { emptyStore, type KvStore } from '../../src/products/kv/store.js'
import { logIndex } from '../../src/raft/ids.js'
import type { Log } from '../../src/raft/state/log.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { over$ } from './processes.js'

/** The status of a server. */
export interface Status {
  readonly id: string
  readonly role: string
  readonly term: number
  readonly leader: string | null
  readonly lastApplied: number
  readonly revision: number
  readonly keys: number
  readonly snapshotIndex: number
  readonly snapshotsInstalled: number
  /** Left out by builds that know only version 1. */
  readonly clusterVersion?: number
  readonly stateMachineVersion?: number
}

/** The status of the server at this URL; null if it does not answer. */
export const statusOf = async (url: string): Promise<Status | null> => {
  try {
    const response = await fetch(`${url}/v1/status`, { signal: AbortSignal.timeout(2_000) })
    return response.ok ? ((await response.json()) as Status) : null
  } catch {
    return null
  }
}

/**
 * Polls the servers until all of them answer and the condition holds. Fails when the test is over, so that a failed
 * test does not go on.
 */
export const until = (urls: ReadonlyArray<string>, stand: (all: ReadonlyArray<Status>) => boolean): Promise<ReadonlyArray<Status>> =>
  firstValueFrom(
    timer(0, 50).pipe(
      exhaustMap(() => Promise.all(urls.map(statusOf))),
      map((all) => all.filter((status) => status !== null)),
      filter((all) => all.length === urls.length && stand(all)),
      takeUntil(over$),
    ),
  )

/** True if all of them name the same leader. */
export const agree = (all: ReadonlyArray<Status>): boolean =>
  all.some(({ role }) => role === 'Leader') && new Set(all.map(({ term, leader }) => `${term} ${leader ?? ''}`)).size === 1

/**
 * The store in a server's directory: its snapshot and its whole log, applied here. Call it after the servers have
 * stopped. It needs no server to interpret the directory.
 */
export const storeIn = (directory: string): Promise<KvStore> =>
  firstValueFrom(
    from(diskStorage(directory).open()).pipe(
      mergeMap(({ recovered: { log, snapshot }, snapshots }) =>
        snapshot === null
          ? of(storeOf(log, emptyStore()))
          : from(snapshots.read(snapshot.ref, 0, snapshot.size)).pipe(map((bytes) => storeOf(log, restored(bytes)))),
      ),
    ),
  )

const restored = (bytes: Uint8Array): KvStore => {
  const decoded = decodeSnapshot(bytes)
  if (either.isLeft(decoded)) throw new Error(snapshotErrorMessage(decoded.left))
  return decoded.right
}

const storeOf = (log: Log, beginning: KvStore): KvStore => {
  let store = beginning
  for (let first = log.base.index + 1; first <= log.lastIndex;) {
    const entries = log.from(logIndex(first))
    const commands = entries.flatMap(({ kind, command }, i) => (kind === 'command' ? [{ index: first + i, command }] : []))
    store = applyAll(store, commands).store
    first += entries.length
  }
  return store
}
