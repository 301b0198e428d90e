import type { SchedulerLike } from 'rxjs'
import { type Signal, whenAborted } from '../abort.js'
import { CursorObservable, type Step } from './cursor.js'

/**
 * Emits the values of pages that take time to make. It asks for the next page only when its reader has taken the last,
 * so a slow reader fills no buffer. The signal of `open` is aborted when the reader leaves, or with the given signal.
 */
export const fromPages = <T>(
  open: (signal: Signal) => AsyncIterator<ReadonlyArray<T>, void>,
  scheduler: SchedulerLike,
  signal: Signal | undefined,
): CursorObservable<T> =>
  new CursorObservable(({ wake, lifetime }) => {
    const reading = new AbortController()
    lifetime.add(() => reading.abort())
    lifetime.add(whenAborted(signal).subscribe((reason) => reading.abort(reason)))
    const pages = open(reading.signal)
    const fetchPage = async (): Promise<() => Step<T>> => {
      for (let page = await pages.next(); page.done !== true; page = await pages.next())
        if (page.value.length > 0) return emit(page.value.values())
      return () => 'ended'
    }
    const emit = (values: Iterator<T>) => (): Step<T> => {
      const next = values.next()
      return next.done === true ? request() : { value: next.value }
    }
    const fail = (error: unknown) => (): never => {
      throw error
    }
    const request = (): Step<T> => {
      step = () => 'idle'
      void fetchPage()
        .catch(fail)
        .then((next) => (step = next))
        .then(wake)
      return 'idle'
    }
    let step = request
    return () => step()
  }, scheduler)
