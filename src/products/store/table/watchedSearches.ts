/*
 * A query may search a table that it has made itself, with `where` or `filterRows`. No proxy of the state sees that
 * search, and its cursor still shows the values of a row.
 */

type Args = ReadonlyArray<unknown>

/** Stands between a function and its calls of `by` and `range`. `perform` does one, with these arguments. */
export type SearchWatcher = (args: Args, perform: (args: Args) => unknown) => unknown

let watcher: SearchWatcher | null = null

/** Runs a function, whose searches go through this watcher, or through none. */
export const withSearchWatcher = <T>(next: SearchWatcher | null, run: () => T): T => {
  const outer = watcher
  watcher = next
  try {
    return run()
  } finally {
    watcher = outer
  }
}

export const watchedSearch = <A extends Args, T>(args: A, perform: (args: A) => T): T =>
  watcher === null ? perform(args) : (watcher(args, perform as (args: Args) => T) as T)
