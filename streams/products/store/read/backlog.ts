import { type Observable, tap } from 'rxjs'
import { IterableObservable, iterate, IteratorOverrun } from '../../../base/rx/iterable.js'

/** A stream whose `for await` is also cut off by the bytes of the values that it has not read. */
export class BoundedBacklog<T> extends IterableObservable<T> {
  constructor(
    stream$: Observable<T>,
    private readonly footprintOf: (value: T) => number,
    private readonly maxBytes: () => number,
  ) {
    super(stream$)
  }

  override [Symbol.asyncIterator](): AsyncIterableIterator<T> {
    const unread: number[] = []
    let bytes = 0
    // A single value always fits. Otherwise a large change would cut off a fast reader.
    let largest = 0
    const add = (value: T): void => {
      const footprint = this.footprintOf(value)
      if (bytes - largest > this.maxBytes()) throw new IteratorOverrun(unread.length)
      largest = Math.max(unread.length === 0 ? 0 : largest, footprint)
      bytes += footprint
      unread.push(footprint)
    }
    const iterator = iterate(this.pipe(tap(add)))
    const read = iterator.next.bind(iterator)
    iterator.next = () => read().finally(() => (bytes -= unread.shift() ?? 0))
    return iterator
  }
}
