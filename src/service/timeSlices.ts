/** Long work. Each time slice ends where it yields, and other work can run between two time slices. */
export type TimeSliced<T> = Generator<void, T>

/** Does all the work now. */
export const atOnce = <T>(work: Generator<unknown, T>): T => {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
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
