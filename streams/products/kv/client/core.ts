import type { Observable } from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import type { Revision } from '../../../../src/products/kv/ids.js'
import type { Key } from '../../../../src/products/service/key.js'
import type { Signal } from '../../../base/abort.js'
import type { WatchMessage } from '../transport.js'
import type { Outcome } from './outcome.js'

/** How new the answer to a read must be. */
export type Consistency = 'linearizable' | 'stale'

/** The primitives on which all methods of a client are built. */
export interface Core {
  /** Executes a command, at once and only once. Replays the outcome. The consistency is for reads. */
  readonly execute: (command: KvCommand, timeoutMs: number, consistency?: Consistency, signal?: Signal) => Observable<Outcome>
  /** From the next revision on if it is null. `cutOffMs`: how long it may be without any server; null: for ever. */
  readonly watch: (prefix: Key, fromRevision: Revision | null, cutOffMs: number | null) => Observable<WatchMessage>
}
