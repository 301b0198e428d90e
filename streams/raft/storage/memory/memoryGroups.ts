import { EMPTY, type Observable } from 'rxjs'
import type { Incarnation } from '../../../../src/raft/ids.js'
import type { Recovered } from '../../../../src/raft/state/server.js'
import { noMembers } from '../../../../src/raft/state/configuration.js'
import { isOpenGroup, noGroup, noRemoval } from '../groupErrors.js'
import type { Founders } from '../hostStorage.js'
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

  constructor(
    /** Group 0. */
    readonly first: M,
    private readonly begin: (founders: Founders, incarnation: Incarnation | undefined) => M,
  ) {}

  get present(): ReadonlyArray<number> {
    return [0, ...[...this.others.keys()].sort((a, b) => a - b)]
  }

  open(group: number, founders: Founders | undefined): Observable<OpenStorage> {
    const present = this.of(group)
    if (present !== undefined) return present.open()
    if (founders === undefined) return refuse(noGroup(group))
    const removals = this.removals.get(group) ?? 0
    const { incarnation } = this.first.stored
    const made = this.begin(removals === 0 ? founders : noMembers, incarnation ? replicaIn(incarnation, removals) : undefined)
    this.others.set(group, made)
    return made.open()
  }

  remove(group: number): Observable<never> {
    const present = this.of(group)
    if (present === undefined) return EMPTY
    if (group === 0) return refuse(noRemoval)
    if (present.isOpen) return refuse(isOpenGroup(group))
    this.others.delete(group)
    this.removals.set(group, (this.removals.get(group) ?? 0) + 1)
    return EMPTY
  }

  copy(): MemoryGroups<M> {
    const copy = new MemoryGroups(this.first.copy(), this.begin)
    for (const [group, memory] of this.others) copy.others.set(group, memory.copy())
    for (const [group, removals] of this.removals) copy.removals.set(group, removals)
    return copy
  }

  private of(group: number): M | undefined {
    return group === 0 ? this.first : this.others.get(group)
  }
}
