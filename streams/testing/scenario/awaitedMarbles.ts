import type { Tested } from './check.js'
import { checkMarbles } from './marbles.js'
import type { MarbleCluster } from './options.js'
import type { Runs } from './runs.js'
import { type MarbleSearch, search } from './search/searchMarbles.js'
import type { MarbleStreams } from './streams.js'

/** Other tests need not load the modules of Node that simulate a process. */
const play = async <A>(runs: Runs<A>): Promise<A> => (await import('./playAwaited.js')).playAwaited(runs)

/**
 * `marbles` for code with promises. They resolve in the time of the diagram, and `setTimeout` and `Date` follow that
 * time, as in `simulateStore`. Real I/O fails the test. It needs Node.
 *
 * @example
 * await marblesAsync(`
 *   given  --a--b--
 *   saved  --a--b--
 * `, { run: ({ hot }) => ({ saved: hot('given').pipe(concatMap(async (value) => value)) }) })
 */
export const marblesAsync = <Rows, C = unknown, R = unknown, S = unknown>(
  text: string,
  options?: MarbleCluster<Rows, C, R, S> | MarbleStreams,
): Promise<void> => play(checkMarbles(text, options as Tested))

/**
 * `searchMarbles` for code with promises, which runs as in `marblesAsync`. It also rejects if a row has hung at each of
 * its promises in all runs. It needs Node.
 */
export const searchMarblesAsync = <Rows, C = unknown, R = unknown, S = unknown>(
  text: string,
  options: MarbleSearch<Rows, C, R, S>,
): Promise<{ readonly runs: number }> => play(search(text, options as unknown as MarbleSearch, { isAwaited: true }))
