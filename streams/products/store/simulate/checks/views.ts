import type { User } from '../../serve/user.js'
import type { State } from '../../../../../src/values/state.js'
import type { AnyApp } from '../application.js'
import type { UserCode } from '../users/code.js'
import { culpritText, differenceText } from './difference.js'
import { canonical, type History, type Change } from './history.js'
import { type Breach, breach } from './rule.js'
import type { StoreChecks } from './checks.js'
import type { StoreStory } from '../story.js'

/** Compares the states of a user's page with the view of that user, computed anew from each state of the log. */
export class Views {
  private readonly texts = new WeakMap<State, string>()
  /** The last state for which `pagesAlways` has held. */
  private lastShown: State | null = null

  constructor(
    private readonly name: string,
    readonly user: User | null,
    private readonly code: UserCode,
    private readonly app: AnyApp,
    private readonly checks: StoreChecks,
    private readonly story: StoreStory,
  ) {}

  /**
   * `state` is `view` with the rows of queries. `written` has the index of the page's last acknowledged command in each
   * history.
   */
  check(view: State, state: State, written: ReadonlyMap<History, number>): void {
    const { name, checks, story } = this
    const change = checks.histories.reduceRight((found: Change | null, one) => found ?? this.find(view, one, written.get(one) ?? 0), null)
    if (change === null) {
      const { last } = checks.history
      const isOld = this.find(view, checks.history, 0) !== null
      const what = isOld ? 'lacks its own acknowledged command' : 'shows a state that its view never had'
      const difference = differenceText(this.viewOf(last.state, last.version), view)
      return story.fail('pages show their view', `The page of ${name} ${what}. From its newest view to the page:\n${difference}`)
    }
    if (!checks.hasAppVersion(change)) return
    const breachIn = (shown: State): Breach | null => breach(() => this.app.pagesAlways?.(shown, name))
    const broken = breachIn(state)
    const { lastShown } = this
    this.lastShown = state
    if (broken === null) return
    const place =
      lastShown === null
        ? culpritText(state, (part) => breachIn(part) === null)
        : `The page has changed:\n${differenceText(lastShown, state)}`
    story.fail('pagesAlways', `At the page of ${name}, the rule ${broken.why}\n${place}`, broken.cause)
  }

  /** The newest change, from this index on, whose view is the state. */
  find(state: State, { changes }: History, index: number): Change | null {
    const text = canonical(state)
    for (let i = changes.length - 1; i > 0 && changes[i]!.index >= index; i--) if (this.textOf(changes[i]!) === text) return changes[i]!
    return null
  }

  private textOf({ state, version }: Change): string | null {
    if (version !== (this.code.version ?? version)) return null
    if (!this.texts.has(state)) this.texts.set(state, canonical(this.viewOf(state, version)))
    return this.texts.get(state)!
  }

  private viewOf(state: State, version: number): State | null {
    const { initial } = this.code.rootReducer
    try {
      const whole = { ...this.checks.rootReducer.initial, ...state }
      const seen: State = this.app.serve?.view?.(whole, this.user, { version }) ?? whole
      return Object.fromEntries(Object.keys(initial).map((slice) => [slice, seen[slice] === undefined ? initial[slice] : seen[slice]]))
    } catch {
      return null // The server sends nothing for such a state, and warns.
    }
  }
}
