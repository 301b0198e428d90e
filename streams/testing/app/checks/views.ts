import type { User } from '../../../store/serve/user.js'
import type { State } from '../../../../src/store/reduce/reducing.js'
import type { AnyApp } from '../application.js'
import { stateText, type Story } from '../story.js'
import type { UserCode } from '../users/code.js'
import { canonical, type History, type Change } from './history.js'
import { breach } from './rule.js'
import type { StoreChecks } from './checks.js'

/** Compares the states of a user's page with the view of that user, computed anew from each state of the log. */
export class Views {
  private readonly texts = new WeakMap<State, string>()

  constructor(
    private readonly name: string,
    readonly user: User | null,
    private readonly code: UserCode,
    private readonly app: AnyApp,
    private readonly checks: StoreChecks,
    private readonly story: Story,
  ) {}

  /** `written` has the index of the page's last acknowledged command in each history. */
  check(state: State, written: ReadonlyMap<History, number>): void {
    const { name, checks, story } = this
    const change = checks.histories.reduceRight((found: Change | null, one) => found ?? this.find(state, one, written.get(one) ?? 0), null)
    if (change === null) {
      const what =
        this.find(state, checks.history, 0) === null ? 'shows a state that its view never had' : 'lacks its own acknowledged command'
      return story.fail('pages show their view', `The page of ${name} ${what}.\nThe page: ${stateText(state)}`)
    }
    const broken = checks.hasAppVersion(change) ? breach(() => this.app.pagesAlways?.(state, name)) : null
    if (broken !== null)
      story.fail('pagesAlways', `At the page of ${name}, the rule ${broken.why}\nThe page: ${stateText(state)}`, broken.cause)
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
    const { initial } = this.code.reducing
    try {
      const whole = { ...this.checks.reducing.initial, ...state }
      const seen: State = this.app.serve?.view?.(whole, this.user, { version }) ?? whole
      return Object.fromEntries(Object.keys(initial).map((slice) => [slice, seen[slice] === undefined ? initial[slice] : seen[slice]]))
    } catch {
      return null // The server sends nothing for such a state, and warns.
    }
  }
}
