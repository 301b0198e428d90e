import type { OperatorFunction } from 'rxjs'
import type { Effect } from '../../src/raft/effect.js'
import type { Message } from '../../src/raft/messages.js'
import { filterMap } from '../base/rx/hotInternals.js'

/**
 * Messages for the network. A message that need not wait for the disk goes at once. Any other comes here again when
 * `groupCommit` has released it.
 *
 *   effects   m-w-p--m--
 *   messages  M------M--     w waits for a write
 */
export const outbound = (): OperatorFunction<Effect, Message> =>
  filterMap((effect) => (effect._tag === 'Send' && effect.after === null ? effect.message : null))
