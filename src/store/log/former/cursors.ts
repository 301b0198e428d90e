import { supports } from '../../format/formats.js'
import { rowsOfFormerFormat } from '../../table/cursor.js'
import { tablesIn } from '../../values/state.js'
import { internals } from '../../values/tableInternals.js'
import type { ReplicaState } from '../replica.js'

/** Lets the tables of a replica give cursors that every member takes. Call it before a reader gets the replica. */
export const keepCursorsCompatible = (replica: Pick<ReplicaState, 'logFormat' | 'state'>): void => {
  if (supports(replica, 'strictSearches')) return
  for (const { table } of tablesIn(replica.state)) rowsOfFormerFormat.add(table[internals].contents.rows)
}
