import { finalize, ignoreElements, type Observable, tap } from 'rxjs'
import { neededBytes } from '../server/diskAlarms.js'
import type { Raft } from '../../../server/createRaft.js'

/** The groups of a machine share its disk, so the quota is for all of them together. */
export class SharedQuota {
  private readonly needed = new Map<object, { readonly group: number; readonly bytes: number }>()

  constructor(private readonly otherBytes: () => number = () => 0) {}

  /** Counts the files of a group until it stops. Emits nothing. */
  counting(group: number, raft: Pick<Raft, 'metrics$'>): Observable<never> {
    return raft.metrics$.pipe(
      tap((metrics) => this.needed.set(raft, { group, bytes: neededBytes(metrics) })),
      finalize(() => this.needed.delete(raft)),
      ignoreElements(),
    )
  }

  /** The bytes of everything but this group. */
  beside(group: number): number {
    return [...this.needed.values()].reduce((sum, one) => sum + (one.group === group ? 0 : one.bytes), this.otherBytes())
  }
}
