import { BrandedError } from '../../../../src/brandedError.js'
import type { SimulateStoreOptions, StoreFaultName } from './options.js'

/** The rules that `simulateStore` checks. The first three are those of the application. */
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
  /** The number of commands that were reduced, without those of `setup`. */
  readonly commands: number
  /** How often each fault had an effect. */
  readonly faults: Readonly<Partial<Record<StoreFaultName, number>>>
  /** A line for each command, fault and warning. */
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
