import { pairwise, Subject } from 'rxjs'
import { isBuiltInProblem } from '../../../../../src/products/store/format/problems.js'
import { declinedProblem, RootReducer } from '../../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../../src/values/state.js'
import type { Store } from '../../createStore.js'
import type { Dispatched, DispatchOptions } from '../../dispatch/dispatch.js'
import { internalsOfStore } from '../../internals.js'
import type { AnyApp } from '../application.js'
import type { Process } from '../../../../testing/runtime/process.js'
import { commandText, type StoreRun, type StoreStory } from '../story.js'
import { CommandCheck } from './commands.js'
import { culpritText, differenceText } from './difference.js'
import { fingerprintOf } from './fingerprint.js'
import { type Change, History } from './history.js'
import { KeyCheck } from './keys.js'
import { PreviousReducerCheck } from './previous.js'
import type { HistoryReader } from './reader.js'
import { checkReads } from './reads.js'
import { ReplicaCheck } from './replicas.js'
import { breach } from './rule.js'

const verbOf = (problem: string | null): string => {
  if (problem === null) return 'reduces'
  if (problem === declinedProblem) return 'declines'
  return isBuiltInProblem(problem) ? `refuses (${problem})` : `throws (${problem}) at`
}

/** All checks of a store. The first replica that applies an entry writes the history, and all else must agree. */
export class StoreChecks {
  /** The last one is the present one. */
  readonly histories: History[] = []
  readonly rootReducer: RootReducer
  readonly commands: CommandCheck
  /** Emits each call of `dispatch` at a replica. */
  readonly dispatched$ = new Subject<{ readonly id: string; readonly dispatched: Dispatched }>()
  /** The number of commands that were neither declined nor threw. */
  reducedCount = 0
  /** The positions of the commands that the story has. A recovered replica applies them again. */
  private readonly toldPositions = new Set<string>()
  private readonly story: StoreStory
  private readonly previous: PreviousReducerCheck | null
  private replicas!: ReplicaCheck

  constructor(
    private readonly app: AnyApp,
    run: StoreRun,
  ) {
    const { story } = run
    this.story = story
    this.rootReducer = new RootReducer(app.slices)
    this.previous = app.previous === undefined ? null : new PreviousReducerCheck(app, this.rootReducer, run)
    this.commands = new CommandCheck(
      this.histories,
      { ...app, rootReducer: this.rootReducer },
      story,
      new KeyCheck(this.histories, app, run),
    )
    this.beginHistory(0)
  }

  get history(): History {
    return this.histories.at(-1)!
  }

  /** False for a state of the previous version. The rules of the application are not written for that. */
  hasAppVersion({ version }: Change): boolean {
    return version === (this.app.version ?? 1)
  }

  beginHistory(inheritedIndex: number): void {
    this.histories.push(new History(this.rootReducer.initial, inheritedIndex))
    this.replicas = new ReplicaCheck(this.history, this.histories.at(-2), this.story, (change) => this.recorded(change))
    this.commands.beginHistory()
  }

  /** Checks the states of a store, its `changes`, and each call of its `dispatch` and `read`. */
  watchStore(store: Store<State>, reader: HistoryReader, process: Process): void {
    const { history, replicas } = this
    internalsOfStore(store)
      .replica$.pipe(pairwise())
      .subscribe(([before, after]) => replicas.applied(store.id, before, after))
    reader.follow(store, history, process, this.story)
    checkReads(store, history, process)
    const dispatch = store.dispatch.bind(store)
    store.dispatch = (...[command, options]: [Parameters<typeof dispatch>[0], DispatchOptions?]) => {
      const dispatched = dispatch(command, options)
      dispatched.watched$.subscribe(this.commands.dispatched(command, options))
      this.dispatched$.next({ id: store.id, dispatched })
      return dispatched as never
    }
  }

  /** Checks each step of its Raft server. */
  watchRaft({ raft }: Store<State>, process: Process): void {
    const { raftChecks } = this.history
    raft.inspect$.pipe(process.whileAlive()).subscribe((step) => {
      const violation = raftChecks.see(step)
      if (violation !== null) this.story.fail('Raft', `${violation.name}: ${violation.message}`)
    })
  }

  /** The history has got a change. */
  private recorded(change: Change): void {
    const { story, app } = this
    this.tell(change)
    story.hash.text(fingerprintOf(change.state))
    this.commands.logged(change)
    const before = this.history.changes.at(-2)!
    if (!this.hasAppVersion(change)) return this.previous?.check(before.state, change)
    const broken = breach(() => app.always?.(change.state))
    if (broken === null) return
    const place =
      change.command === null
        ? culpritText(change.state, (state) => breach(() => app.always?.(state)) === null)
        : `${commandText(change.command, change.command.user)} has changed:\n${differenceText(before.state, change.state)}`
    story.fail('always', `The rule ${broken.why}\n${place}`, broken.cause)
  }

  private tell({ command, problem, position }: Change): void {
    if (command === null || this.toldPositions.has(position)) return
    this.toldPositions.add(position)
    if (problem === null) this.reducedCount++
    this.story.tell('store', `${verbOf(problem)} ${commandText(command, command.user)}`)
  }
}
