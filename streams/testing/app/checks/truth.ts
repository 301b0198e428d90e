import { catchError, EMPTY, pairwise, tap } from 'rxjs'
import type { Store } from '../../../store/createStore.js'
import type { DispatchOptions } from '../../../store/dispatch/dispatch.js'
import { partsOfStore } from '../../../store/parts.js'
import { applyPatches } from '../../../../src/store/values/patched.js'
import { declined, Reducing, type State } from '../../../../src/store/reduce/reducing.js'
import { digestOf, type ReplicaState } from '../../../../src/store/log/replica.js'
import { stateTextOf } from '../../../../src/store/values/text.js'
import type { AnyApp } from '../application.js'
import { commandText, stateText, type Story } from '../story.js'
import { Commands } from './commands.js'
import { History, type Moment } from './history.js'
import type { Reader } from './reader.js'
import { breach } from './rule.js'
import { positionText } from '../../../raft/server/position.js'

/** Records each change where it is first applied, and compares all replicas and readers with that. */
export class Truth {
  readonly histories: History[] = []
  readonly reducing: Reducing
  readonly commands: Commands
  /** The number of commands that were neither declined nor threw. */
  reduced = 0
  private readonly told = new Set<string>()
  private readonly digests = new WeakMap<State, string>()

  constructor(
    private readonly app: AnyApp,
    private readonly story: Story,
  ) {
    this.reducing = new Reducing(app.slices)
    this.commands = new Commands(this.histories, { ...app, reducing: this.reducing }, story)
    this.beginHistory(0)
  }

  get history(): History {
    return this.histories.at(-1)!
  }

  /** The rules of the application are written for its own version of the state. */
  isOfApp({ version }: Moment): boolean {
    return version === (this.app.version ?? 1)
  }

  beginHistory(inheritedIndex: number): void {
    this.histories.push(new History(this.reducing.initial, inheritedIndex))
    this.commands.beginHistory()
  }

  /** Checks the states of a store, its `changes`, and each call of its `dispatch` and `read`. */
  watch(store: Store<State>, reader: Reader): void {
    const { id } = store
    const [dispatch, read] = [store.dispatch.bind(store), store.read.bind(store)]
    const { replica$ } = partsOfStore(store)
    const { history, story } = this
    const judgeReader = (): void => {
      const gap = reader.gapIn(history)
      if (gap !== null) story.fail('changes without a gap', `At ${id}, ${gap}`)
    }
    replica$
      .pipe(
        pairwise(),
        tap(([before, after]) => this.applied(id, before, after)),
      )
      .subscribe(judgeReader)
    // A reader fails with its store. One that fails alone stays behind, which the end of the run reports.
    store
      .changes({ after: reader.position })
      .pipe(
        tap((change) => reader.take(change)),
        catchError(() => EMPTY),
      )
      .subscribe(judgeReader)
    store.dispatch = (...[command, options]: [Parameters<typeof dispatch>[0], DispatchOptions?]) => {
      const dispatched = dispatch(command, options)
      dispatched.subscribe(this.commands.dispatched(command, options?.user ?? null, options?.version))
      return dispatched as never
    }
    store.read = (select, options) => {
      const { seenIndex } = history
      return read((state) => {
        const { appliedIndex } = replica$.value
        if (appliedIndex < seenIndex) story.fail('fresh reads', `${id} read entry ${appliedIndex} after entry ${seenIndex} was seen.`)
        history.seenIndex = Math.max(history.seenIndex, appliedIndex)
        return select === undefined ? (state as never) : select(state)
      }, options)
    }
  }

  private applied(id: string, before: ReplicaState, after: ReplicaState): void {
    const { history } = this
    const { changes, appliedIndex } = after
    const known = history.appliedIndex
    history.appliedIndex = Math.max(known, appliedIndex)
    const replacedAt = changes.findLastIndex(({ command }) => command === null)
    for (const [i, change] of changes.entries()) {
      // A snapshot has no term. It is news only at the beginning of a history.
      if (change.index <= known || (change.term === null && known > 0)) continue
      const state = i === changes.length - 1 ? after.state : applyPatches(history.last.state, change.patches())
      this.record({ ...change, position: positionText(change), state, version: (i < replacedAt ? before : after).version })
    }
    const expected = history.stateAt(appliedIndex)
    if (after.version === 0 || this.digest(after.state) === this.digest(expected)) return
    const advice = 'A reducer may use only its draft, its payload and its context.'
    this.story.fail(
      'equal replicas',
      `${id} differs after entry ${appliedIndex}. ${advice}\n${id} has: ${stateText(after.state)}\nAnother: ${stateText(expected)}`,
    )
  }

  private record(moment: Moment): void {
    const { story, app } = this
    const { command, problem, state, position } = moment
    this.history.moments.push(moment)
    if (command !== null && !this.told.has(position)) {
      this.told.add(position) // A recovered replica applies its log again.
      if (problem === null) this.reduced++
      const end = problem === null ? 'reduces' : problem === declined ? 'declines' : `throws (${problem}) at`
      story.tell('store', `${end} ${commandText(command)}${command.user === undefined ? '' : ` of ${command.user}`}`)
    }
    story.hash.text(this.digest(state))
    this.commands.logged(moment)
    const broken = this.isOfApp(moment) ? breach(() => app.always?.(state)) : null
    if (broken !== null) story.fail('always', `The rule ${broken.why}\nThe state: ${stateText(state)}`, broken.cause)
  }

  private digest(state: State): string {
    if (!this.digests.has(state)) this.digests.set(state, stateTextOf(digestOf(state)))
    return this.digests.get(state)!
  }
}
