import type { User } from '../../../store/serve/user.js'
import type { State } from '../../../../src/store/reduce/reducing.js'
import type { AnyApp } from '../application.js'
import { stateText, type Story } from '../story.js'
import type { UserCode } from '../users/code.js'
import { canonical, type History, type Moment } from './history.js'
import { breach } from './rule.js'
import type { Truth } from './truth.js'

/** Compares the states of a user's page with the view of that user, computed anew from each state of the log. */
export class Views {
  private readonly texts = new WeakMap<State, string>()

  constructor(
    private readonly name: string,
    readonly user: User | null,
    private readonly code: UserCode,
    private readonly app: AnyApp,
    private readonly truth: Truth,
    private readonly story: Story,
  ) {}

  /** `written` has the index of the page's last acknowledged command in each history. */
  check(state: State, written: ReadonlyMap<History, number>): void {
    const { name, truth, story } = this
    const moment = truth.histories.reduceRight((found: Moment | null, one) => found ?? this.find(state, one, written.get(one) ?? 0), null)
    if (moment === null) {
      const what =
        this.find(state, truth.history, 0) === null ? 'shows a state that its view never had' : 'lacks its own acknowledged command'
      return story.fail('pages show their view', `The page of ${name} ${what}.\nThe page: ${stateText(state)}`)
    }
    const broken = truth.isOfApp(moment) ? breach(() => this.app.pagesAlways?.(state, name)) : null
    if (broken !== null)
      story.fail('pagesAlways', `At the page of ${name}, the rule ${broken.why}\nThe page: ${stateText(state)}`, broken.cause)
  }

  /** The newest moment, from this index on, whose view is the state. */
  find(state: State, { moments }: History, index: number): Moment | null {
    const text = canonical(state)
    for (let i = moments.length - 1; i > 0 && moments[i]!.index >= index; i--) if (this.textOf(moments[i]!) === text) return moments[i]!
    return null
  }

  private textOf({ state, version }: Moment): string | null {
    if (version !== (this.code.version ?? version)) return null
    if (!this.texts.has(state)) this.texts.set(state, canonical(this.viewOf(state, version)))
    return this.texts.get(state)!
  }

  private viewOf(state: State, version: number): State | null {
    const { initial } = this.code.reducing
    try {
      const whole = { ...this.truth.reducing.initial, ...state }
      const seen: State = this.app.serve?.view?.(whole, this.user, { version }) ?? whole
      return Object.fromEntries(Object.keys(initial).map((slice) => [slice, seen[slice] === undefined ? initial[slice] : seen[slice]]))
    } catch {
      return null // The server sends nothing for such a state, and warns.
    }
  }
}
