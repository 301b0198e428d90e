import { type MonoTypeOperatorFunction, Observable, type Observer, type OperatorFunction, type Subscriber, type Subscription } from 'rxjs'
import { completeSafely, type Listener, Watcher } from './watcher.js'

/**
 * A hot stream for the hot path. It is like a `Subject`, but does less for subscribers that come and go during an
 * emission. Those that are subscribed when `next` is called get the value, in the order of their subscriptions. Later
 * subscribers get only the end.
 */
export class Hot<T> extends Observable<T> {
  private subscribers: ReadonlyArray<Listener<T>> = []
  protected ended = false

  constructor() {
    super((subscriber) => this.enter(subscriber))
  }

  get observed(): boolean {
    return this.subscribers.length > 0
  }

  /** RxJS prescribes the signature. The stream never fails, so the second function is never called. */
  override subscribe(
    observerOrNext?: Partial<Observer<T>> | ((value: T) => void) | null,
    _error?: ((error: unknown) => void) | null,
    complete?: (() => void) | null,
  ): Subscription {
    if (typeof observerOrNext !== 'function') return super.subscribe(observerOrNext ?? {})
    if (complete) return super.subscribe({ next: observerOrNext, complete })
    const watcher = new Watcher(observerOrNext)
    watcher.add(this.enter(watcher))
    return watcher
  }

  next(value: T): void {
    const { subscribers } = this
    for (let i = 0; i < subscribers.length; i++) subscribers[i]!.next(value)
  }

  /** Gives `value` to the first subscriber, and a value of its own to each other one. */
  nextToEach(value: T, another: () => T): void {
    this.subscribers.forEach((subscriber, i) => subscriber.next(i === 0 ? value : another()))
  }

  complete(): void {
    this.ended = true
    for (const subscriber of this.subscribers) completeSafely(subscriber)
  }

  protected enter(subscriber: Listener<T>): () => void {
    if (this.ended) subscriber.complete()
    else this.subscribers = [...this.subscribers, subscriber]
    return () => {
      this.subscribers = this.subscribers.filter((other) => other !== subscriber)
    }
  }
}

/**
 * A hot stream that replays its last value, like a `BehaviorSubject`, but may have none yet. After its end it replays
 * only the end.
 */
export class Latest<T> extends Hot<T> {
  value: T | null = null

  override next(value: T): void {
    this.value = value
    super.next(value)
  }

  protected override enter(subscriber: Listener<T>): () => void {
    const last = this.ended ? null : this.value
    const leave = super.enter(subscriber)
    // Add it first: the listener may cause the next value at once.
    if (last !== null) subscriber.next(last)
    return leave
  }
}

/** `map`, and a `filter` that drops null, in one operator. */
export const filterMap =
  <A, B>(project: (value: A) => B | null): OperatorFunction<A, B> =>
  (value$) =>
    new Observable((subscriber) =>
      value$.subscribe({
        next: (value) => {
          const projected = project(value)
          if (projected !== null) subscriber.next(projected)
        },
        error: (error: unknown) => subscriber.error(error),
        complete: () => subscriber.complete(),
      }),
    )

/**
 * `map` and `distinctUntilChanged` in one operator. Use it for a part of a server's state: each step emits a state, and
 * few steps change the part.
 */
export const changesOf =
  <A, B>(part: (value: A) => B): OperatorFunction<A, B> =>
  (value$) =>
    new Observable((subscriber) => {
      let last: B | undefined
      let isFirst = true
      return value$.subscribe({
        next: (value) => {
          const now = part(value)
          if (now === last && !isFirst) return
          isFirst = false
          last = now
          subscriber.next(now)
        },
        error: (error: unknown) => subscriber.error(error),
        complete: () => subscriber.complete(),
      })
    })

/** Works like `takeUntil`, for the hot path: values go straight to the subscriber, with no operator in between. */
export const endedBy =
  <T>(end$: Observable<unknown>): MonoTypeOperatorFunction<T> =>
  (source$) =>
    new Observable((subscriber) => {
      subscriber.add(end$.subscribe(() => subscriber.complete()))
      return source$.subscribe(subscriber)
    })

interface Entry<T> {
  /** Null: all tags. */
  readonly tags: ReadonlyArray<string> | null
  readonly subscriber: Subscriber<T>
}

/**
 * A hot stream that sorts its values by tag. A subscriber of `ofTag(tags)` names its tags once, and then gets only such
 * values.
 */
export class HotByTag<T extends { readonly _tag: string }> extends Observable<T> {
  #entries: ReadonlyArray<Entry<T>> = []
  /** The subscribers for each tag, found when the tag first comes. */
  readonly #byTag = new Map<string, ReadonlyArray<Subscriber<T>>>()

  constructor() {
    super((subscriber) => this.#enter({ tags: null, subscriber }))
  }

  ofTag(tags: ReadonlyArray<string>): Observable<T> {
    return new Observable((subscriber) => this.#enter({ tags, subscriber }))
  }

  next(value: T): void {
    const subscribers = this.#byTag.get(value._tag) ?? this.#find(value._tag)
    for (let i = 0; i < subscribers.length; i++) subscribers[i]!.next(value)
  }

  #find(tag: string): ReadonlyArray<Subscriber<T>> {
    const found = this.#entries.filter(({ tags }) => tags === null || tags.includes(tag)).map(({ subscriber }) => subscriber)
    this.#byTag.set(tag, found)
    return found
  }

  #enter(entry: Entry<T>): () => void {
    this.#entries = [...this.#entries, entry]
    this.#byTag.clear()
    return () => {
      this.#entries = this.#entries.filter((other) => other !== entry)
      this.#byTag.clear()
    }
  }
}
