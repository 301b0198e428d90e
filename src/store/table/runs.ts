import { LoanHistory, Loans } from './loans.js'
import { Suspects } from './looseRows.js'

const maxRuns = 16

/**
 * The runs of one command's reducer. Most commands need one. It is repeated if it has read a row that it has set
 * (loans.ts), or if a search may have missed a change (looseRows.ts).
 */
export class Runs {
  #count = 1
  #history: LoanHistory | undefined
  #loans: Loans | undefined
  #suspects: Map<string, Suspects> | undefined
  #hasMissed = false

  get loans(): Loans {
    return (this.#loans ??= new Loans((this.#history ??= new LoanHistory())))
  }

  suspectsIn(table: string): Suspects {
    this.#suspects ??= new Map()
    if (!this.#suspects.has(table)) this.#suspects.set(table, new Suspects(() => (this.#hasMissed = true)))
    return this.#suspects.get(table)!
  }

  /** Ends a run. True if it counts. `given` lists the rows that it has set, and `error` is what it threw. */
  settle(given: () => Iterable<readonly [name: string, row: unknown]>, error: unknown): boolean {
    if (!this.#hasMissed && (this.#loans?.settle(given(), error) ?? true)) return true
    if (this.#hasMissed && this.#history !== undefined) this.#history.isRepeating = false
    this.#loans?.undo()
    this.#loans = undefined
    this.#hasMissed = false
    if (++this.#count <= maxRuns) return false
    throw new Error(
      `The rows of this reducer are unclear after ${maxRuns} runs: pass new objects to \`set\`, and change them through \`get\`.`,
    )
  }
}
