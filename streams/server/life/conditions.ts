import { BehaviorSubject, distinctUntilChanged, map, type Observable, type Subscription } from 'rxjs'
import { type Condition, type ConditionTag, inTableOrder, meaningOf } from '../../../src/raft/conditions.js'

/** The present conditions of one replica. It is made before the parts of the replica, and each of them adds its own. */
export class Conditions {
  readonly #bySource = new Map<object, Condition>()
  private readonly present$ = new BehaviorSubject<ReadonlyArray<Condition>>([])
  /** Emits at once, and within the call in which a condition begins or ends. */
  readonly all$: Observable<ReadonlyArray<Condition>> = this.present$.pipe(map(() => this.all))
  /** False while no reducer may run. Emits at once. */
  readonly reduces$: Observable<boolean> = this.all$.pipe(
    map((all) => meaningOf(all).reduces),
    distinctUntilChanged(),
  )

  get all(): ReadonlyArray<Condition> {
    return this.present$.value
  }

  has(tag: ConditionTag): boolean {
    return this.all.some(({ _tag }) => _tag === tag)
  }

  /** The last value of the stream counts as a condition, until the stream emits null or ends. */
  follow(condition$: Observable<Condition | null>): Subscription {
    const source = {}
    const subscription = condition$.subscribe((condition) => this.#set(source, condition))
    subscription.add(() => this.#set(source, null))
    return subscription
  }

  #set(source: object, condition: Condition | null): void {
    if (condition === (this.#bySource.get(source) ?? null)) return
    if (condition === null) this.#bySource.delete(source)
    else this.#bySource.set(source, condition)
    this.present$.next(inTableOrder([...this.#bySource.values()]))
  }
}
