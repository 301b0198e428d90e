import { from, lastValueFrom, mergeMap, tap, toArray } from 'rxjs'
import type { Mutation } from './mutation.js'
import { type Caught, type Limits, type Outcome, putBack } from './putBack.js'
import { scenarios } from './scenarios/index.js'

/** The result for one mutation. */
export interface MutationResult {
  readonly name: string
  readonly number: number | null
  readonly caught: ReadonlyArray<Caught>
  /** Why it could not be put back or run, for example because a patch does not fit; null if it could. */
  readonly error: string | null
}

/** The result of a whole run: the one line that `--json` prints. */
export interface Report {
  readonly total: number
  /** The number of mutations that at least one check saw. */
  readonly caught: number
  /** The number of histories of each scenario that ran with no mistake put back. */
  readonly control: Outcome['histories']
  /** The number of checks that saw something there. */
  readonly falseAlarms: number
  /** The number of mutations that each check saw. */
  readonly by: Readonly<Record<string, number>>
  readonly mutations: ReadonlyArray<MutationResult>
  /** Why the run proves nothing: no mutation was chosen, or too few control histories ran. Null if it does. */
  readonly error: string | null
}

/** So many histories of each scenario run without a mistake, if the limits allow it. */
const fewestControlSeeds = 300

const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error))

const shown = (caught: ReadonlyArray<Caught>): string => caught.map(({ check, seeds }) => `${check} ${seeds}`).join(', ')

/**
 * Puts each mutation back in a process of its own, with `jobs` processes at a time. Then it runs as many histories with
 * no mistake put back. It always returns a report: an error is a part of it.
 */
export const runAll = async (
  mutations: ReadonlyMap<string, Mutation>,
  limits: Limits,
  tell: (line: string) => void,
  jobs = 1,
): Promise<Report> => {
  const results = await lastValueFrom(
    from(mutations).pipe(
      mergeMap(([name, mutation]) => resultOf(name, mutation, limits), jobs),
      tap(({ name, caught, error }) => tell(`${caught.length > 0 ? '✓' : '✗'} ${name.padEnd(36)} ${error ?? shown(caught)}`)),
      toArray(),
    ),
  )
  const control = mutations.size === 0 ? unchosen : await controlOf(mutations, results, limits, jobs)
  const none = control.caught.length === 0 ? 'nothing found' : shown(control.caught)
  tell(`nothing put back, histories: ${JSON.stringify(control.histories)}: ${control.error ?? none}`)
  const caught = results.filter((result) => result.caught.length > 0).length
  const by = Object.fromEntries(
    scenarios
      .flatMap(({ checks }) => checks)
      .map((check) => [check, results.filter((result) => result.caught.some((it) => it.check === check)).length]),
  )
  tell(`${caught} of ${results.length} caught; by check: ${JSON.stringify(by)}`)
  const { histories, error } = control
  return { total: results.length, caught, control: histories, falseAlarms: control.caught.length, by, mutations: results, error }
}

type Control = Outcome & { readonly error: string | null }

const unchosen: Control = { caught: [], histories: {}, error: 'no mutation has such a name' }

const resultOf = async (name: string, mutation: Mutation, limits: Limits): Promise<MutationResult> => {
  const { number } = mutation
  try {
    const { caught } = await putBack(mutation, limits)
    return { name, number, caught, error: null }
  } catch (error) {
    return { name, number, caught: [], error: messageOf(error) }
  }
}

/**
 * Runs as many histories of each scenario of these mutations as its checks needed to see the last one. No mistake can
 * be the cause of a find here. A shorter run proves nothing, so it is an error.
 */
const controlOf = async (
  mutations: ReadonlyMap<string, Mutation>,
  results: ReadonlyArray<MutationResult>,
  limits: Limits,
  jobs: number,
): Promise<Control> => {
  const { seconds, timeoutMs } = limits
  const used = scenarios.filter(({ name }) => [...mutations.values()].some((mutation) => mutation.scenarios.includes(name)))
  const needed = Object.fromEntries(used.map(({ name, checks }) => [name, seedsNeeded(results, checks)]))
  const fewest = limits.quick === true ? 1 : Math.min(fewestControlSeeds, limits.seeds)
  const seedsOf = Object.fromEntries(Object.entries(needed).map(([name, seeds]) => [name, Math.max(fewest, seeds)]))
  try {
    const names = used.map(({ name }) => name)
    const limitsOfControl = { ...limits, seedsOf, seconds: 3 * seconds, timeoutMs: (3 + names.length) * timeoutMs, quick: false }
    const shares = Array.from({ length: jobs }, (_, job) => names.filter((_name, index) => index % jobs === job))
    const outcomes = await Promise.all(shares.map((share) => putBack({ patch: [], scenarios: share }, limitsOfControl)))
    const caught = outcomes.flatMap((outcome) => outcome.caught)
    const histories = Object.fromEntries(outcomes.flatMap((outcome) => Object.entries(outcome.histories)))
    return { caught, histories, error: caught.length > 0 ? null : shortfall(histories, needed) }
  } catch (error) {
    return { caught: [], histories: {}, error: messageOf(error) }
  }
}

const seedsNeeded = (results: ReadonlyArray<MutationResult>, checks: ReadonlyArray<string>): number =>
  Math.max(0, ...results.flatMap(({ caught }) => caught.filter(({ check }) => checks.includes(check)).map(({ seeds }) => seeds)))

/** A sentence that names the scenarios that ran too few histories; null if there is none. */
export const shortfall = (ran: Outcome['histories'], needed: Outcome['histories']): string | null => {
  const short = Object.entries(needed).filter(([name, seeds]) => (ran[name] ?? 0) < seeds)
  const shown = short.map(([name, seeds]) => `${ran[name] ?? 0} of ${seeds} histories of ${name}`)
  return short.length === 0 ? null : `with nothing put back, only ${shown.join(', ')} ran: give them more with --seconds`
}

/** True if every mutation was caught, and nothing was found without one. */
export const isGood = ({ total, caught, falseAlarms, error }: Report): boolean => caught === total && falseAlarms === 0 && error === null
