import * as t from 'io-ts'
import { BehaviorSubject, concatMap, defer, ignoreElements, type Observable, Subject, tap } from 'rxjs'
import { Founding } from '../../../src/raft/autopilot/status.js'
import { Incarnation } from '../../../src/raft/ids.js'
import { maxExpelled } from '../../../src/raft/state/configuration.js'

/** The autopilot's own durable state, which is part of the data directory. */
export const ClusterRecord = t.type({
  founding: t.union([Founding, t.null]),
  /** The data directories that an operator has removed, as far as statuses have told. */
  expelled: t.readonlyArray(Incarnation),
})
export type ClusterRecord = t.TypeOf<typeof ClusterRecord>

export const noCluster: ClusterRecord = { founding: null, expelled: [] }

export interface ClusterRecordStorage {
  /** It is read while the storage of the log is open. */
  read(): Observable<ClusterRecord>
  /** Completes when it would survive a power loss. One write at a time. */
  write(record: ClusterRecord): Observable<unknown>
}

/**
 * Keeps the `ClusterRecord` on the disk. The network closes before the founding changes, and opens when the new one is
 * durable. So no entry ever lies under another founding than its own.
 *
 *   bind      ---b--------
 *   written   ------w-----
 *   open$     a--x--b-----     x: closed
 */
export class Belongings {
  /** The founding whose network is open, null before the first; `Closed` while it changes. */
  readonly open$ = new BehaviorSubject<Founding | null | 'Closed'>('Closed')
  value = noCluster
  private readonly changed$ = new Subject<ClusterRecord>()

  constructor(private readonly storage: ClusterRecordStorage) {}

  /** Writes each change. Emits nothing, and fails if the disk does. */
  readonly run$: Observable<never> = this.changed$.pipe(
    concatMap((record) => defer(() => this.storage.write(record)).pipe(tap({ complete: () => this.written(record) }))),
    ignoreElements(),
  )

  /** The value that is on the disk at the start. */
  begin(record: ClusterRecord): void {
    this.value = record
    this.written(record)
  }

  bind(founding: Founding): void {
    this.open$.next('Closed')
    this.change({ ...this.value, founding })
  }

  /** True if one of them is news. */
  expel(incarnations: ReadonlyArray<Incarnation>): boolean {
    const { expelled } = this.value
    // Sorted, so that all replicas keep the same ones at the limit.
    const all = [...new Set([...expelled, ...incarnations])].sort().slice(-maxExpelled)
    if (all.join() === expelled.join()) return false
    this.change({ ...this.value, expelled: all })
    return true
  }

  private change(record: ClusterRecord): void {
    this.value = record
    this.changed$.next(record)
  }

  private written({ founding }: ClusterRecord): void {
    if (this.open$.value === 'Closed' && founding === this.value.founding) this.open$.next(founding)
  }
}
