import type { Compact } from './command.js'
import { writesAt } from './history.js'
import type { KvResult } from './result.js'
import { addRevision, compactTo, type Draft } from './store.js'

/**
 * Forgets what is older than a revision. The values that this revision replaced or deleted stay, because it can still
 * be watched. While a disk is nearly full they must go too. So a compaction to the last revision then adds one without
 * changes, and the next compaction goes up to that.
 */
export const compact = (draft: Draft, command: Compact): KvResult => {
  const { revision, compactRevision, alarms } = draft
  if (command.revision <= compactRevision) return { _tag: 'Compacted', compactRevision }
  if (command.revision > revision) return { _tag: 'FutureRevision', revision }
  compactTo(draft, command.revision)
  // The revisions of a group that receives a copy are those of the old group.
  if (
    alarms.length > 0 &&
    draft.divisions.incoming === null &&
    command.revision === revision &&
    writesAt(draft.history, revision).count > 0
  )
    addRevision(draft)
  return { _tag: 'CompactDone', revision }
}
