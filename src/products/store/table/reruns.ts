import { either } from 'fp-ts'
import { isDraft, isDraftable } from 'immer'
import { isCloneError } from '../../../values/cloneAdvice.js'
import type { WithCloneInput } from '../../../values/tableInternals.js'
import { currentOf } from '../../../values/current.js'
import { isRecord } from '../../../values/state.js'
import { GivenRows, type RunPurpose } from './givenRows.js'
import { Suspects } from './looseRows.js'

/*
 * A reducer runs once, unless that run may have differed from plain JavaScript:
 *
 *   it read an object whose row it had changed through `get`    the next run shows whether that is a constant
 *   it added a field to such a row                              the same
 *   a search among thousands of new rows may have missed one    the next run looks at that row
 *   it changed a large source after many reads through `get`    the next run compares whole fields at each use
 *   `structuredClone` refused a draft                           the next run clones its current value
 */

const maxRuns = 16

/** The runs of one reducer, and what each has learned for the next. */
export class Runs {
  /** The sources that any former run has doubted, and those of the last one. */
  #constants: ReadonlySet<object> = none
  #doubted: ReadonlyArray<object> = []
  #suspects: Map<string, Suspects> | undefined
  #misses = 0
  #missedSources = 0
  #purpose: RunPurpose = 'Result'
  #given: GivenRows | undefined

  /** Lets a `LargeField` ask for another run. It is undefined afterwards, so that run compares whole fields. */
  get onMissedSource(): (() => void) | undefined {
    if (this.#missedSources > 0) return undefined
    return () => {
      this.#missedSources++
      this.#misses++
    }
  }

  /** The given rows of the current run. Undefined while it has none. */
  get given(): GivenRows | undefined {
    return this.#given
  }

  openGiven(): GivenRows {
    return (this.#given ??= new GivenRows(this.#constants, this.#purpose))
  }

  suspectsIn(table: string): Suspects {
    const suspects = (this.#suspects ??= new Map<string, Suspects>()).get(table) ?? new Suspects(() => this.#misses++)
    this.#suspects.set(table, suspects)
    return suspects
  }

  /** Repeats a run until its end can be trusted. Returns or throws as that run has. */
  repeat<T>(once: () => T, withCloneInput?: WithCloneInput): T {
    let run = once
    for (let count = 0; count < maxRuns; count++) {
      const end = this.#attempt(run)
      if (withCloneInput !== undefined && run === once && either.isLeft(end) && isCloneError(end.left))
        run = () => withCloneInput(withoutDrafts, once)
      else if (this.#confirmSources() && this.#misses === 0) return this.#accept(end, run)
    }
    throw new Error(`The reducer has not settled after ${maxRuns} runs: after \`set\`, use a row only through \`get\`.`)
  }

  #attempt<T>(run: () => T, purpose: RunPurpose = 'Result'): either.Either<unknown, T> {
    this.#purpose = purpose
    this.#given = undefined
    this.#misses = 0
    try {
      return either.right(run())
    } catch (error) {
      return either.left(error)
    }
  }

  /** True if this run has no doubts, or repeats one whose doubtful sources all were new. */
  #confirmSources(): boolean {
    const given = this.#given
    const former = this.#doubted
    this.#doubted = given?.doubtful() ?? []
    if (given === undefined || this.#doubted.length === 0) return true
    this.#constants = new Set([...this.#constants, ...this.#doubted])
    return former.length >= this.#doubted.length && !former.some((source) => given.has(source))
  }

  /** Throws if a new row is a spread of a source that showed a change. Otherwise the reducer gets its last run. */
  #probe<T>(run: () => T): either.Either<unknown, T> {
    this.#attempt(run, 'Probe')
    this.#given?.checkUnambiguous()
    return this.#attempt(run)
  }

  #accept<T>(settled: either.Either<unknown, T>, run: () => T): T {
    const end = (this.#given?.lookalikes ?? 0) > 0 ? this.#probe(run) : settled
    this.#given?.checkUnambiguous()
    if (either.isLeft(end)) throw end.left
    this.#given?.commit()
    return end.right
  }
}

const none: ReadonlySet<object> = new Set()

/** The value with the current value of each draft in it, so that the engine can clone it. */
const withoutDrafts = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null || !isDraftable(value)) return value
  if (isDraft(value)) return currentOf(value)
  if (Array.isArray(value)) return value.map(withoutDrafts)
  return isRecord(value) ? Object.fromEntries(Object.entries(value).map(([key, part]) => [key, withoutDrafts(part)])) : value
}
