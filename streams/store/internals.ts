import type { BehaviorSubject, Observable, SchedulerLike } from 'rxjs'
import { InvalidOption } from '../../src/options/invalidOption.js'
import type { Execute } from './dispatch/executor.js'
import type { DueReport } from './jobs/due/report.js'
import type { ReadIndex } from './log/machine.js'
import type { ReplicaState } from '../../src/store/log/replica.js'
import type { Converting } from '../../src/store/reduce/conversions.js'

/** The internals of a store that `serveStore` needs. */
export interface StoreParts extends Converting {
  /** That of this server's code. */
  readonly version: number
  readonly replica$: BehaviorSubject<ReplicaState>
  readonly execute: Execute
  readonly readIndex: ReadIndex
  /** That of `read`, which at first waits for an activation that is in progress. */
  readonly settledReadIndex: ReadIndex
  readonly maxCommandBytes: number
  readonly scheduler: SchedulerLike
  readonly stopped$: Observable<unknown>
  /** True while the server is outvoted, and serves no page. */
  readonly isStopped$: BehaviorSubject<boolean>
  readonly dueReports: ReadonlySet<DueReport>
}

/**
 * The key of a store's parts. All copies of this package share it: a program may load the one for `import` and the one
 * for `require`.
 */
const parts: unique symbol = Symbol.for('rxraft.store')

export const withParts = <S extends object>(store: S, own: StoreParts): S => Object.defineProperty(store, parts, { value: own })

/** The parts of a store that `createStore` made. Throws `InvalidOption`. */
export const partsOfStore = (store: unknown): StoreParts => {
  const found = (store as { readonly [parts]?: StoreParts } | null | undefined)?.[parts]
  if (found === undefined) throw new InvalidOption('store', 'must be made by `createStore`, or by `await openStore`')
  return found
}
