import { concat, defer, EMPTY, ignoreElements, mergeMap, type Observable } from 'rxjs'
import type { Incarnation } from '../../../src/raft/ids.js'
import type { Recovered } from '../../../src/raft/state/server.js'
import { type Configuration, noMembers } from '../../../src/raft/state/configuration.js'
import { isOpenGroup, noGroup } from '../groupErrors.js'
import type { Fill, Founders } from '../hostStorage.js'
import { refuse } from '../refuse.js'
import { replicaIn } from '../replica.js'
import type { OpenStorage } from '../storage.js'

/** The stored data of one group. */
export interface GroupMemory<M> {
  readonly isOpen: boolean
  readonly stored: Recovered
  open(): Observable<OpenStorage>
  copy(): M
}

/** The groups of a storage in memory. */
export class MemoryGroups<M extends GroupMemory<M>> {
  private readonly others = new Map<number, M>()
  /** How many times each group was removed. */
  private readonly removals = new Map<number, number>()

  /** The incarnation of the machine, which its first replicas have. */
  private directory: Incarnation | undefined

  constructor(
    /** Group 0. */
    public first: M,
    private readonly begin: (founders: Founders, incarnation: Incarnation | undefined) => M,
  ) {
    this.directory = first.stored.incarnation ?? undefined
  }

  get present(): ReadonlyArray<number> {
    return [0, ...[...this.others.keys()].sort((a, b) => a - b)]
  }

  open(group: number, founders: Founders | undefined): Observable<OpenStorage> {
    const present = this.of(group)
    if (present !== undefined) return present.open()
    if (founders === undefined) return refuse(noGroup(group))
    const removals = this.removals.get(group) ?? 0
    const made = this.make(removals === 0 ? founders : noMembers, removals)
    this.others.set(group, made)
    return made.open()
  }

  remove(group: number): Observable<never> {
    const present = this.of(group)
    if (present === undefined) return EMPTY
    if (present.isOpen) return refuse(isOpenGroup(group))
    return this.succeed(group, group === 0 ? this.next(group, noMembers) : null)
  }

  replace(group: number, configuration: Configuration, fill: Fill): Observable<never> {
    const made = this.next(group, configuration)
    const filled$ = this.open(group, undefined).pipe(
      mergeMap((former) =>
        concat(
          made.open().pipe(
            mergeMap((open) =>
              concat(
                fill(open, former),
                defer(() => open.close()),
              ),
            ),
          ),
          defer(() => former.close()),
        ),
      ),
    )
    return concat(
      filled$.pipe(ignoreElements()),
      defer(() => this.succeed(group, made)),
    )
  }

  copy(): MemoryGroups<M> {
    const copy = new MemoryGroups(this.first.copy(), this.begin)
    copy.directory = this.directory
    for (const [group, memory] of this.others) copy.others.set(group, memory.copy())
    for (const [group, removals] of this.removals) copy.removals.set(group, removals)
    return copy
  }

  private make(founders: Founders, removals: number): M {
    return this.begin(founders, this.directory && replicaIn(this.directory, removals))
  }

  /** The replica that may follow the present one. */
  private next(group: number, founders: Founders): M {
    return this.make(founders, (this.removals.get(group) ?? 0) + 1)
  }

  private succeed(group: number, next: M | null): Observable<never> {
    if (next === null) this.others.delete(group)
    else if (group === 0) this.first = next
    else this.others.set(group, next)
    this.removals.set(group, (this.removals.get(group) ?? 0) + 1)
    return EMPTY
  }

  private of(group: number): M | undefined {
    return group === 0 ? this.first : this.others.get(group)
  }
}
