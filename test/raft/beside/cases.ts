import type { BesideOf, Content } from '../../../src/raft/beside/messages.js'
import { type NodeId, term } from '../../../src/raft/ids.js'
import { n1 } from '../servers.js'

/** The content as n1 receives it. */
export const from = <C extends Content>(sender: NodeId, content: C, T = 1): C & BesideOf<C['_tag']> =>
  ({ ...content, from: sender, to: n1, term: term(T) }) as C & BesideOf<C['_tag']>
