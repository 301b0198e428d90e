import type { Observable } from 'rxjs'
import type { Protocol } from '../../loop/router.js'
import type { reporting } from '../../server/members/reports.js'
import type { takingOver } from '../../server/lead/takeOver.js'
import type { QueueWatch, SharedWiring } from '../../server/contract/wiring.js'
import type { createStoreMachine } from './log/machine.js'

/** `openStore` passes these parts beside the user's options. `createStore` gives none, so no page bundles them. */
export interface StoreWiring {
  /** It goes on to the Raft server. */
  readonly shared?: SharedWiring
  readonly queueWatch?: QueueWatch
  /** Default: followers report nothing to their leader. */
  readonly reporting?: typeof reporting
  /** Default: a leader keeps the lead, however thin its link is. */
  readonly takeOver?: typeof takingOver
  /** Further protocols beside Raft. */
  readonly protocols?: ReadonlyArray<Protocol>
  readonly createMachine?: typeof createStoreMachine
  /** True if the result of this member's trials of a migration does not count. */
  readonly abstains?: () => boolean
  /** Called at the beginning of `close()`. */
  readonly onClose?: () => void
  /**
   * Work that outlasts the Raft server. The store's `stopped$` waits until it completes, unless the store is killed.
   */
  readonly afterStop$?: Observable<never> | undefined
}
