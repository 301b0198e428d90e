import { present } from '../../../base/rx/present.js'
import type { KvServer } from '../server/kvServer.js'

/** So many committed entries are applied sooner than another server could be asked. */
const fewEntries = 100

/**
 * Gives a function that is true while the server rebuilds its store: from its start, or from a snapshot that it gets,
 * until it has nearly all that it knows to be committed. That may take seconds.
 */
export const rebuilding = ({ raft, store }: Pick<KvServer, 'raft' | 'store'>): (() => boolean) => {
  let isRebuilding = true
  raft.restored$.subscribe(() => (isRebuilding = true))
  return () => (isRebuilding &&= (present(raft.state$)?.commitIndex ?? 0) - store().appliedIndex > fewEntries)
}
