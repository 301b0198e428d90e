import { defer, EMPTY, Observable, of, type SchedulerLike, type Subscription, timer } from 'rxjs'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { Persist, Write } from '../../../src/raft/effect.js'
import { Incarnation, type LogIndex, logIndex, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { fresh, type Recovered } from '../../../src/raft/state/server.js'
import { fn, oneOf, optional, scheduler, text, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { entryHeaderBytes } from '../../wire/entries.js'
import { configurationOf } from '../configurationOf.js'
import { type GroupMemory, MemoryGroups } from './memoryGroups.js'
import { MemoryRuns } from './memoryRuns.js'
import { MemorySnapshots } from './memorySnapshots.js'
import type { Founders, HostStorage } from '../hostStorage.js'
import { refuse } from '../refuse.js'
import type { OpenStorage, Storage, StorageError } from '../storage.js'
import { afterWrite, inOneAppend, lastIndexAfter, recordsOf } from './writes.js'

/** The faults of a disk in memory. Without options it is instant and never fails. */
export interface MemoryStorageOptions {
  /** A slow disk: every write takes this long on `scheduler`. Default 0: it answers within the call. */
  readonly writeMs?: number
  /** The clock on which a slow write passes. It is required with `writeMs`. Default: none. */
  readonly scheduler?: SchedulerLike
  /**
   * The number of the write that fails with `StorageFailed`, counted from 1 over the lifetime of the storage. The write
   * is lost. Default: no write fails.
   */
  readonly failAtWrite?: number
  /** The most bytes. A write that would exceed them fails with `StorageFull`. Default: no limit. */
  readonly maxBytes?: number
  /**
   * The fate of a write in flight when the storage is abandoned. `kept`: as when a process is killed. `lost`: as when
   * the power fails. `torn`: only a first part of it is there, drawn with `random`. Default `kept`.
   */
  readonly onAbandon?: 'kept' | 'lost' | 'torn'
  /** Uniform in [0, 1), for `torn`. Default: always 0, which loses the whole write. */
  readonly random?: () => number
  /**
   * 32 hexadecimal digits that name this storage, as every data directory has them. Then the first leader needs the
   * vote of every voter, and the others can distinguish a replacement from the lost storage. Give it to all servers of
   * a cluster or to none. Default: none.
   */
  readonly incarnation?: string
}

/**
 * A storage in memory. The data lives as long as something refers to this object.
 *
 * @example
 * const disk: MemoryStorage = memoryStorage(['n1', 'n2', 'n3'])
 * console.log(disk.stored().log.lastIndex, disk.storedSnapshot()) // 0 null
 */
export interface MemoryStorage extends Storage, HostStorage {
  /** Opens the stored data, for one server at a time. */
  open(): Observable<OpenStorage>
  /** The state that `open` would find now. */
  stored(): Recovered
  /** The bytes of the snapshot that the stored log continues; null if there is none. */
  storedSnapshot(): Uint8Array | null
  /**
   * Another storage with the same data, as if someone copied a data directory. If the storages have an incarnation, the
   * other servers refuse the one that lacks later writes.
   */
  copy(): MemoryStorage
}

/**
 * A disk for tests, simulations and browsers. It finds its data again when it is opened after a crash. `cluster` is the
 * first configuration (§6), or the names of its voters. One server may open it at a time; a second gets `Locked`.
 * Throws `InvalidOption`.
 *
 * @example
 * const storage = memoryStorage(['n1', 'n2', 'n3'], { writeMs: 5, scheduler, onAbandon: 'lost' })
 */
export const memoryStorage = (cluster: ReadonlyArray<string> | Configuration, memoryOptions: MemoryStorageOptions = {}): MemoryStorage => {
  const options = checked(memoryOptions, {}, checks)
  if (options.writeMs !== undefined && options.scheduler === undefined)
    throw new InvalidOption('scheduler', 'is needed where writes take time')
  const { incarnation } = options
  if (incarnation !== undefined && !Incarnation.is(incarnation))
    throw new InvalidOption('incarnation', `must be 32 hexadecimal digits, not ${JSON.stringify(incarnation)}`)
  const begin = (founders: Founders, incarnation: Incarnation | undefined): Memory => {
    const made = fresh(logFrom({ index: logIndex(0), term: term(0), configuration: configurationOf(founders) }))
    return new Memory(incarnation === undefined ? made : { ...made, incarnation }, options)
  }
  return storageOf(new MemoryGroups(begin(cluster, incarnation), begin))
}

const storageOf = (groups: MemoryGroups<Memory>): MemoryStorage => ({
  open: () => groups.first.open(),
  stored: () => groups.first.stored,
  storedSnapshot: () => groups.first.storedSnapshot(),
  copy: () => storageOf(groups.copy()),
  group: (group, founders) => ({ open: () => groups.open(group, founders) }),
  groups: () => defer(() => of(groups.present)),
  remove: (group) => defer(() => groups.remove(group)),
  replace: (group, configuration, fill) => defer(() => groups.replace(group, configuration, fill)),
})

const checks = {
  writeMs: optional(whole(0)),
  scheduler: optional(scheduler),
  failAtWrite: optional(whole()),
  maxBytes: optional(whole(0)),
  onAbandon: optional(oneOf('kept', 'lost', 'torn')),
  random: optional(fn),
  incarnation: optional(text),
}

class Memory implements GroupMemory<Memory> {
  isOpen = false
  private writes = 0
  private readonly snapshots = new MemorySnapshots()
  private runs = new MemoryRuns()
  /**
   * The writes since `known`, as they came. The log is built only when it is asked for; a running server has its own.
   */
  private since: Write[] = []
  private lastIndex: LogIndex

  constructor(
    private known: Recovered,
    private readonly options: MemoryStorageOptions,
  ) {
    this.lastIndex = known.log.lastIndex
  }

  get stored(): Recovered {
    this.known = inOneAppend(this.since).reduce(afterWrite, this.known)
    this.since = []
    return this.known
  }

  copy(): Memory {
    const copy = new Memory(this.stored, this.options)
    const snapshot = this.storedSnapshot()
    if (snapshot !== null) copy.snapshots.hold(this.stored.snapshot!.ref, snapshot)
    copy.runs = this.runs.copy()
    return copy
  }

  private store(writes: ReadonlyArray<Write>): void {
    this.runs.wrote()
    for (const write of writes) {
      this.lastIndex = lastIndexAfter(this.lastIndex, write)
      this.since.push(write)
      if (write.snapshot !== null) this.known = this.stored // The replaced state can then be garbage-collected.
    }
  }

  open(): Observable<OpenStorage> {
    return new Observable((subscriber) => {
      if (this.isOpen) {
        subscriber.error({
          _tag: 'Locked',
          message: 'This storage is open already. Give each server one of its own.',
        } satisfies StorageError)
        return
      }
      this.isOpen = true
      this.snapshots.keepOnly(this.stored.snapshot?.ref ?? null)
      this.runs.begin()
      let failed: StorageError | null = null
      /** The write in flight, if it is not kept when the storage is abandoned. */
      let inFlight: ReadonlyArray<Write> | null = null

      const finish = (): void => {
        if (inFlight !== null) this.store(inFlight)
        inFlight = null
      }

      const write = (batch: ReadonlyArray<Persist>): Observable<never> => {
        if (failed !== null) return refuse(failed)
        const writes = batch.map((persist) => persist.write)
        writes.reduce(lastIndexAfter, this.lastIndex)
        failed = this.failure(writes)
        if (failed !== null) return refuse(failed)
        const { writeMs = 0, onAbandon = 'kept' } = this.options
        if (writeMs === 0 || onAbandon === 'kept') this.store(writes)
        else inFlight = writes
        if (writeMs === 0) return EMPTY
        return this.afterAWhile(subscriber, finish)
      }

      const storePiece = (): Observable<never> => {
        failed ??= this.failure([])
        if (failed !== null) return refuse(failed)
        return (this.options.writeMs ?? 0) === 0 ? EMPTY : this.afterAWhile(subscriber, () => undefined)
      }

      const close = (): Observable<never> => {
        finish()
        subscriber.complete()
        return EMPTY
      }

      subscriber.add(() => {
        if (inFlight !== null) this.abandon(inFlight)
        this.isOpen = false
      })
      subscriber.next({
        ...this.recovered(),
        write,
        snapshots: this.snapshots.open(storePiece),
        close,
        sizeBytes: () => this.sizeBytes(this.stored),
      })
    })
  }

  /** A storage without an incarnation has no runs either: the other servers could not know whose they are. */
  private recovered(): Pick<OpenStorage, 'recovered' | 'run' | 'remember'> {
    const { runs, stored } = this
    if (stored.incarnation === undefined) return { recovered: stored }
    return {
      recovered: { ...stored, lastRuns: runs.lastRuns },
      run: () => runs.now,
      remember: (lastRuns) => {
        runs.lastRuns = lastRuns
        return EMPTY
      },
    }
  }

  /** Work that takes as long as a write. It emits nothing once the storage is abandoned. */
  private afterAWhile(opened: Subscription, act: () => void): Observable<never> {
    const { writeMs = 0, scheduler } = this.options
    return new Observable((writing) =>
      timer(writeMs, scheduler).subscribe({
        complete: () => {
          if (opened.closed) return
          act()
          writing.complete()
        },
      }),
    )
  }

  storedSnapshot(): Uint8Array | null {
    const { snapshot } = this.stored
    return snapshot === null ? null : this.snapshots.read(snapshot.ref, 0, snapshot.size)
  }

  private sizeBytes(result: Recovered): number {
    return sizeBytes(result) + this.snapshots.sizeBytes
  }

  private failure(writes: ReadonlyArray<Write>): StorageError | null {
    const { failAtWrite, maxBytes } = this.options
    if (++this.writes === failAtWrite)
      return { _tag: 'StorageFailed', message: `Write ${this.writes} failed, as it was told to. Open the storage again.` }
    if (maxBytes !== undefined && this.sizeBytes(writes.reduce(afterWrite, this.stored)) > maxBytes)
      return { _tag: 'StorageFull', message: `More than the ${maxBytes} bytes that this storage may hold. Give it a larger maxBytes.` }
    return null
  }

  private abandon(writes: ReadonlyArray<Write>): void {
    const { onAbandon, random = () => 0 } = this.options
    if (onAbandon !== 'torn') return
    const records = writes.flatMap(recordsOf)
    this.store(records.slice(0, Math.floor(random() * (records.length + 1))))
  }
}

const sizeBytes = ({ log }: Recovered): number => log.bytes + (log.lastIndex - log.base.index) * entryHeaderBytes
