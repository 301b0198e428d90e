import type { LogIndex, Term } from '../../src/raft/ids.js'

/** An object, because a result may be `undefined`. */
interface EarlyResult<R> {
  readonly term: Term
  readonly result: R
}

/**
 * The results of commands that a follower applies while it waits for its leader's answer. Only that answer shows
 * which of them are its own. At most `maxResults`; one more replaces the oldest.
 */
export class EarlyResults<R> {
  readonly #results = new Map<LogIndex, EarlyResult<R>>()

  constructor(private readonly maxResults: number) {}

  add(index: LogIndex, term: Term, result: R): void {
    this.#results.set(index, { term, result })
    if (this.#results.size > this.maxResults) this.#results.delete(this.#results.keys().next().value!)
  }

  /** The result of the entry of `term` at `index`, or null. */
  find(index: LogIndex, term: Term): EarlyResult<R> | null {
    const early = this.#results.get(index)
    return early?.term === term ? early : null
  }

  clear(): void {
    if (this.#results.size > 0) this.#results.clear() // Clearing an empty map allocates a new table.
  }
}
