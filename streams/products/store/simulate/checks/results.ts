import { type QueryResult, slicesIn } from '../../../../../src/products/store/query/results.js'
import { partAt, type State } from '../../../../../src/values/state.js'
import { isTable } from '../../../../../src/values/tableInternals.js'
import { fromJson } from '../../../../../src/values/json.js'
import type { PageState } from '../../page/pageState.js'
import type { UserCode } from '../users/code.js'
import { type ExpectedAnswer, answerAt, type Asking, comparable } from './answers.js'
import type { StoreChecks } from './checks.js'
import { differenceText } from './difference.js'
import { canonical, type Change } from './history.js'
import type { StoreStory } from '../story.js'

/** All that a page shows of its queries at one moment. */
export interface Sight {
  /** What its server has sent. */
  readonly page: PageState
  /** The same with the rows of its results. */
  readonly state: State
  /** Pending commands are drawn on the values, so these are compared only without any. */
  readonly hasPending: boolean
  readonly results: ReadonlyArray<Shown>
}

export interface Shown extends Asking {
  readonly key: string
  /** That of the page. Each history seals its cursors with another key. */
  readonly history: string | null
  readonly result: QueryResult<unknown>
}

/**
 * Compares the results of a user's page with their queries, computed anew from the states of the log. Guarantees:
 *
 *  1. a live result is that of the page's place in the log, and a stored one that of some place;
 *  2. a page that a server has reached has no value that `allow` denies at its place;
 *  3. each row in the tables of a page is in its view, or in one of its results;
 *  4. a server shows a page all that was committed when the page began to connect.
 */
export class Results {
  private readonly answers = new WeakMap<Change, Map<string, ExpectedAnswer>>()

  constructor(
    private readonly name: string,
    private readonly code: UserCode,
    private readonly checks: StoreChecks,
    private readonly story: StoreStory,
    private readonly wallNow: () => number,
  ) {}

  check(sight: Sight): void {
    const places = this.checks.histories.flatMap((history) => history.changes[history.countUpTo(sight.page.appliedIndex) - 1] ?? [])
    const faults = places.map((place) => this.faultAt(place, sight))
    const fault = faults.includes(null) ? this.strayRow(sight) : faults.at(-1)!
    if (fault !== null) return this.story.fail('pages show their queries', `The page of ${this.name} ${fault}`)
    const place = places[faults.lastIndexOf(null)]!
    for (const shown of sight.results) if (Object.hasOwn(sight.page.state, shown.key)) this.checkFailure(place, shown)
  }

  /** Checks the state with which a server has admitted the page. `index` was applied somewhere before it connected. */
  checkAdmission({ appliedIndex }: PageState, index: number): void {
    if (appliedIndex >= index || this.checks.histories.length > 1) return
    const fault = `gets the rights of entry ${appliedIndex}, and entry ${index} was committed before it connected.`
    this.story.fail('pages show their queries', `The page of ${this.name} ${fault}`)
  }

  /** True if the page would show the same at this change. */
  areCurrent(change: Change, sight: Sight): boolean {
    return this.faultAt(change, sight) === null
  }

  private faultAt(place: Change, sight: Sight): string | null {
    for (const shown of sight.results) {
      const fault = this.faultOf(shown, place, sight)
      if (fault !== null) return fault(`${shown.key.slice(1)} at entry ${place.index}`)
    }
    return null
  }

  private faultOf(shown: Shown, place: Change, { page, hasPending }: Sight): ((what: string) => string) | null {
    const { key, result } = shown
    if (result._tag === 'Loading') return null
    const answer = this.answerAt(place, shown)
    if (answer._tag === 'Timed') return null
    if (result._tag === 'Refused') {
      const isWrong = result.reason === 'Denied' && Object.hasOwn(page.state, key) && answer._tag !== 'Denied'
      return isWrong ? (what) => `is denied ${what}, which \`allow\` gives it.` : null
    }
    if (answer._tag === 'Denied' && page.phase === 'Received') return (what) => `shows ${what}, which \`allow\` denies it.`
    if (hasPending) return null
    const text = canonical(comparable(result.value))
    const isShown = (one: ExpectedAnswer): boolean => one._tag === 'Timed' || (one._tag === 'Value' && one.text === text)
    if (isShown(answer)) return null
    const hadIt = (): boolean =>
      this.checks.histories.some(({ changes }) => changes.findLast((change) => isShown(this.answerAt(change, shown))) !== undefined)
    if (result._tag === 'Stored') return hadIt() ? null : (what) => `has stored a result that its user never had: ${what}.`
    const difference = differenceText({ value: answer._tag === 'Value' ? fromJson(answer.text) : undefined }, { value: fromJson(text) })
    return (what) => `shows a wrong result of ${what}. From the query to the page:\n${difference}`
  }

  private strayRow({ page, state, hasPending, results }: Sight): string | null {
    if (hasPending) return null
    const shown = canonical(results.map(({ result }) => comparable(result.value) ?? null))
    for (const { path } of this.code.rootReducer.tables) {
      const table = partAt(state, path)
      if (!isTable(table) || partAt(slicesIn(page.state), path) !== undefined) continue
      for (const [key, row] of table)
        if (!shown.includes(canonical(row))) return `keeps the row ${JSON.stringify(key)} of ${path.join('.')}, which no query shows it.`
    }
    return null
  }

  /** A server only warns of a query that throws. The queries are not written for a former version. */
  private checkFailure(place: Change, shown: Shown): void {
    const { result, name } = shown
    if (result._tag !== 'Refused' || result.reason !== 'Failed' || !this.checks.hasAppVersion(place)) return
    const answer = this.answerAt(place, shown)
    if (answer._tag === 'Threw') this.story.threw(`the query ${name}`, answer.error)
    else this.story.fail('no throw', `The query ${name} has failed. It needs \`allow\`, which returns true, false or a sentence at once.`)
  }

  private answerAt(change: Change, shown: Shown): ExpectedAnswer {
    const known = this.answers.get(change) ?? this.answers.set(change, new Map()).get(change)!
    const key = `${shown.history} ${shown.key}`
    return known.get(key) ?? known.set(key, answerAt(change, shown, this.wallNow())).get(key)!
  }
}
