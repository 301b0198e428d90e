import type { InvariantViolation } from '../../src/raft/error.js'
import { checkedStep } from '../../src/raft/invariants.js'
import { figure2Settings, type Settings } from '../../src/raft/settings.js'
import { checkNames, namesIn } from '../../src/options/names.js'
import { checkBounds, defaultBounds, type SearchBounds } from './search/bounds.js'
import { explore, type SearchProgress } from './search/explore.js'
import { transcribe } from './search/transcribe.js'
import { silencesOf } from './search/host.js'
import { checkSettings } from './cluster.js'

export type { SearchBounds } from './search/bounds.js'
export type { SearchProgress } from './search/explore.js'

/**
 * The options of `search`, with its bounds.
 *
 * @example
 * const options: SearchOptions = { settings: { leaderNoop: false }, step: immerStep, symmetry: false, longTurns: true }
 * search({ servers: 2, entries: 0, ...options }).counterexample // null: every property holds
 */
export interface SearchOptions extends Partial<SearchBounds> {
  /** The settings of the protocol that differ from Figure 2 of the paper. Default: none. */
  readonly settings?: Partial<Settings>
  /**
   * The rules. Default `checkedStep`. The result must depend only on the arguments. It must not depend on the names of
   * servers, nor on what the search leaves out: the generations of timers and the leader that a follower knows.
   */
  readonly step?: typeof checkedStep
  /** True: states that differ only in the servers' names count as one. Default true. */
  readonly symmetry?: boolean
  /** True: a turn of the loop may hold several events, and messages gathered in it are sent later. Default false. */
  readonly longTurns?: boolean
}

/** The result of a search. */
export interface SearchResult extends SearchProgress {
  /** True if every state within the bounds was looked at. */
  readonly exhausted: boolean
  readonly bounds: SearchBounds
  readonly counterexample: Counterexample | null
}

/** A shortest way to a state that breaks an invariant or a property. */
export interface Counterexample {
  readonly violation: InvariantViolation
  /** The way as a transcript (`transcript`), and then the broken invariant or property. */
  readonly transcript: string
}

/**
 * Looks at every state that a cluster of the real `step` can reach within the bounds: messages arrive in any order, are
 * lost or doubled, servers crash, and disks take any time. After every step it checks the invariants of the server and
 * the properties of Figure 3. Throws an `Error` if a bound is out of its range.
 *
 * It checks only safety. So it does not show that a leader is elected.
 *
 * @example
 * const { states, exhausted, counterexample } = search({ servers: 3, terms: 1, entries: 0, crashes: 0 })
 */
export const search = (options: SearchOptions = {}): SearchResult => {
  const searches = searching(options)
  for (;;) {
    const { done, value } = searches.next()
    if (done === true) return value
  }
}

/** Time stands still in the search: no server has heard its leader lately, so each may vote for another (§4.2.3). */
const timeless: Partial<Settings> = { electionTimeoutMs: { min: 0, max: 0 } }

/** The same search as a generator: it yields its progress from time to time, so that a caller may stop. */
export function* searching(options: SearchOptions = {}): Generator<SearchProgress, SearchResult, undefined> {
  checkNames(options, [...namesIn(defaultBounds), 'settings', 'step', 'symmetry', 'longTurns'])
  const { settings = {}, step = checkedStep, symmetry = true, longTurns = false, ...given } = options
  checkSettings(settings)
  const bounds = { ...defaultBounds, ...given }
  checkBounds(bounds)
  const exploring = {
    bounds,
    settings: { ...figure2Settings, ...timeless, ...settings },
    step,
    symmetry,
    longTurns,
    silences: silencesOf(bounds),
    forget: true,
  }
  const { way, violation, ...explored } = yield* explore(exploring)
  const counterexample = way === null || violation === null ? null : { violation, transcript: transcribe(exploring, way, violation) }
  return { ...explored, bounds, counterexample }
}
