/** Long work. Each time slice ends where it yields, and other work can run between two time slices. */
export type TimeSliced<T> = Generator<void, T>

/** Does all the work now. */
export const atOnce = <T>(work: Generator<unknown, T>): T => {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}

/**
 * Work that several callers may wait for. Each of them goes on with it, and all get its one result or its error. Then
 * the work is let go, because a generator that has ended still holds all that it had.
 */
export const shared = <T>(given: TimeSliced<T>): (() => TimeSliced<T>) => {
  let work: TimeSliced<T> | null = given
  let outcome: (() => T) | undefined
  const step = (): void => {
    try {
      const { done, value } = work!.next()
      if (done === true) outcome = () => value
    } catch (error) {
      outcome = () => {
        throw error
      }
    }
    if (outcome !== undefined) work = null
  }
  return function* () {
    for (;;) {
      if (outcome === undefined) step()
      if (outcome !== undefined) return outcome()
      yield
    }
  }
}

/** Values that are read a page at a time. Other work gets a turn between two pages. A page may be empty. */
export type Pages<T> = Iterable<ReadonlyArray<T>>

/** The values of all pages. */
export function* valuesIn<T>(pages: Pages<T>): Generator<T, void> {
  for (const page of pages) yield* page
}

/** The same pages with other values. */
export function* mapPages<A, B>(pages: Pages<A>, project: (value: A) => B): Pages<B> {
  for (const page of pages) yield page.map(project)
}
