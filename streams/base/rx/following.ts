import { Subscription, type Observable } from 'rxjs'

/**
 * Follows a stream only while someone needs it. Each step of a server emits a state, so a listener that has nothing to
 * wait for would still cost time.
 */
export class Following<T> {
  #following = new Subscription()

  constructor(private readonly listen: (value: T) => void) {
    this.#following.unsubscribe()
  }

  /** Begins again, so the listener gets the present value. */
  follow(value$: Observable<T>): void {
    this.leave()
    const following = (this.#following = new Subscription())
    following.add(value$.subscribe((value) => this.listen(value))) // The first value may make the listener leave.
  }

  leave(): void {
    this.#following.unsubscribe()
  }
}
