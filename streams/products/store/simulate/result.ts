import { BrandedError } from '../../../../src/brandedError.js'
import type { SimulateStoreOptions, StoreFaultName } from './options.js'

/**
 * The rules that `simulateStore` checks. `always`, `pagesAlways` and `eventually` are the rules of the application.
 *
 *  - `no throw`: no job, timer, visit, query, `view` or `mayDispatch` throws, and no replica stops without a fault. The
 *    work of `due` may throw. A `DispatchError` or a `ReadError` only ends a visit, or the run of a schedule.
 *  - `equal replicas`: all replicas have the same state and size after the same entry, and no hash check raises an
 *    alarm.
 *  - `the past stays`: acknowledged outcomes and states stay the same on every replica and in `changes`, across
 *    restarts, snapshots and restores. No replica shows a state that its log lacks.
 *  - `previous reducers`: under the previous version, old and new reducers write the same into everything that the
 *    migration changes. No new reducer writes such a value without reading `version`.
 *  - `each command once`: the log has each acknowledged command once, an indeterminate one at most once, and no refused
 *    one. The command of an idempotency key runs once, and each repeat gets its reply.
 *  - `fresh reads`: `read` sees everything that was acknowledged or read before.
 *  - `one wrong clock`: under `wrongLeaderClock`, the replica with the wrong clock hands over before it reduces or runs
 *    a job.
 *  - `changes without a gap`: a reader of `changes` gets each command once, and the patches give the next state.
 *  - `pages show their view`: a page shows its user's view of some state, with its own acknowledged commands.
 *  - `pages show their queries`: a live result matches the page's log position, and a stored result matches some
 *    position. `allow` permits the result there, and the page has no other rows.
 *  - `members`: a ready replica is up to date, a removal lasts, a clone takes no address, and a hand-over loses
 *    nothing.
 *  - `archive`: the archive catches up, deletes nothing early, and offers only true states.
 *  - `Raft`: all checks of `checked` hold after each step.
 *  - `progress`: replicas become ready and pages catch up within two minutes of the last fault, and all visits end.
 *  - `checked nothing`: a command was reduced after `setup`, not all commands were refused, and a fault had an effect.
 *    An empty `faults` or `plan` needs no such fault.
 *  - `real I/O`: no code waits for a file, the network or a thread. Loggers may write to standard output.
 *  - `repeatable`: the second run of a seed equals the first.
 */
export type StoreRule =
  | 'always'
  | 'pagesAlways'
  | 'eventually'
  | 'no throw'
  | 'equal replicas'
  | 'the past stays'
  | 'previous reducers'
  | 'each command once'
  | 'fresh reads'
  | 'one wrong clock'
  | 'changes without a gap'
  | 'pages show their view'
  | 'pages show their queries'
  | 'members'
  | 'archive'
  | 'Raft'
  | 'progress'
  | 'checked nothing'
  | 'real I/O'
  | 'repeatable'

/** A run of `simulateStore` that has passed. */
export interface SimulatedStore<S> {
  /** The state at the end. */
  readonly state: S
  readonly simulatedMs: number
  /** The number of commands that were reduced. The commands of `setup` do not count. */
  readonly commands: number
  /** How often each fault had an effect. */
  readonly faults: Readonly<Partial<Record<StoreFaultName, number>>>
  /** A line for each command, fault and warning, with your calls of `console.warn`. */
  readonly story: ReadonlyArray<string>
}

/**
 * A run of `simulateStore` that has failed. Its message tells the end of the story.
 *
 * @example
 * await simulateStore(7, () => ({ slices: { counter } })).catch((error) => {
 *   if (error instanceof SimulationError) console.log(error.rule) // checked nothing
 * })
 */
export class SimulationError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.SimulationError'
  override readonly name = 'SimulationError'
  /** The rule that the run has broken. */
  readonly rule: StoreRule
  readonly seed: number
  /** With the seed, these repeat the shrunk run. */
  readonly options: SimulateStoreOptions
  /** All lines of the shrunk run. */
  readonly story: ReadonlyArray<string>

  /** @internal */
  constructor(message: string, facts: Pick<SimulationError, 'rule' | 'seed' | 'options' | 'story' | 'cause'>) {
    super(message, facts.cause === undefined ? {} : { cause: facts.cause })
    this.rule = facts.rule
    this.seed = facts.seed
    this.options = facts.options
    this.story = facts.story
    // Test runners print the enumerable fields, and the message has these already.
    Object.defineProperties(this, { story: { enumerable: false }, options: { enumerable: false } })
  }
}
