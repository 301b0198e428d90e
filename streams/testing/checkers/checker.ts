import { Observable, type OperatorFunction } from 'rxjs'
import type { Inspection } from '../../loop/run.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { movedBy } from './moved.js'
import { ClusterRecord } from './record.js'

/** A property that does not hold. `at` is the time of the step that broke it; `message` describes it. */
export interface Violation {
  readonly name: string
  readonly at: number
  readonly message: string
}

/** A property of a cluster, checked after every step that can break it. The cost depends on what the step changed. */
export interface Check {
  readonly name: string
  /** The changes that it looks at, as bits of `Moved`. */
  readonly moved: number
  /** Says what is wrong, or null. The record already includes the step. */
  readonly see: (step: Inspection) => string | null
}

/**
 * Makes a check. It finds what it needs to remember in the record, which several checks share.
 *
 * @example
 * const calm: CheckOf = () => ({
 *   name: 'elections are rare',
 *   moved: Moved.hardState | Moved.started,
 *   see: ({ after: { id, currentTerm } }) => (currentTerm > 100 ? `${id} is in term ${currentTerm}` : null),
 * })
 * server.inspect$.pipe(checking(calm)).subscribe(({ message }) => alarm(message)) // 'n1 is in term 101'
 */
export type CheckOf = (record: ClusterRecord) => Check

/** Several checks over one record. `see` answers the first violation that a step shows, or null. */
export class Checks {
  /** The facts about the cluster that all these checks share. */
  readonly record = new ClusterRecord()
  private readonly checks: ReadonlyArray<Check>
  /** The checks for each combination of `Moved`, found when it first comes. */
  private readonly asked: ReadonlyArray<Check>[] = []

  constructor(checks: ReadonlyArray<CheckOf>) {
    this.checks = checks.map((check) => check(this.record))
    // A check without it would never be asked.
    for (const { name, moved } of this.checks)
      if ((moved | 0) === 0) throw new InvalidOption('moved', `of the check "${name}" must have a bit of Moved`)
  }

  /** Looks at one step. Null if nothing is wrong. */
  see(step: Inspection): Violation | null {
    const moved = movedBy(step)
    this.record.see(step, moved)
    const checks = (this.asked[moved] ??= this.checks.filter((check) => (check.moved & moved) !== 0))
    for (let i = 0; i < checks.length; i++) {
      const check = checks[i]!
      const message = check.see(step)
      if (message !== null) return { name: check.name, at: step.at, message }
    }
    return null
  }
}

/**
 * Checks as an operator over the steps of all servers of a cluster, merged: emits every violation. It relies on the
 * order of the steps. In one process, `inspect$` has the right order.
 *
 * @example
 * const step$ = merge(...servers.map(({ inspect$ }) => inspect$))
 * step$.pipe(checking(electionSafety, logMatching)).subscribe(console.error)
 */
export const checking =
  (...checks: ReadonlyArray<CheckOf>): OperatorFunction<Inspection, Violation> =>
  (step$) =>
    new Observable((subscriber) => {
      if (checks.length === 0) throw new InvalidOption('checks', 'must name at least one check, or use checked()')
      const all = new Checks(checks)
      return step$.subscribe({
        next: (step) => {
          const violation = all.see(step)
          if (violation !== null) subscriber.next(violation)
        },
        error: (error: unknown) => subscriber.error(error),
        complete: () => subscriber.complete(),
      })
    })
