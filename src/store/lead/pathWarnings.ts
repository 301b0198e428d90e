import { supports } from '../format/formats.js'
import type { StoreEntry } from '../log/entry.js'
import type { ReplicaState } from '../log/replica.js'
import { foreignFieldsOf, hasPath, parsePath } from '../values/initialPaths.js'
import { partAt, type State } from '../values/state.js'
import { isTable } from '../values/tableInternals.js'

/** Says what may surprise the author of `initial` when the replica applies this entry. Null if nothing does. */
export const warningAboutPaths = (initial: State, replica: ReplicaState, entry: StoreEntry): string | null => {
  if (entry._tag === 'Extend') return replacedKey(initial, replica, entry.paths)
  if (entry._tag === 'Format' && !supports(replica, 'changes')) return missingFields(replica, entry.paths ?? [])
  return null
}

/** A key that is computed at each start looks like a new field each time. */
const replacedKey = (initial: State, { paths }: ReplicaState, added: ReadonlyArray<string>): string | null => {
  const foreign = foreignFieldsOf(initial, paths)
  const path = added.map(parsePath).find((place) => foreign.has(place[0]) && !isTable(partAt(initial, place)))
  if (path === undefined) return null
  return (
    `The store adds ${path.join('.')}, which is new in \`initial\`, while ${path[0]}.${foreign.get(path[0])?.at(-1)} is no longer there. ` +
    'If that key is computed, each start adds another: use a fixed key, or add the value with a command.'
  )
}

const missingFields = ({ state }: ReplicaState, known: ReadonlyArray<string>): string | null => {
  const missing = known.filter((path) => !hasPath(state, path)).map((path) => parsePath(path).join('.'))
  if (missing.length === 0) return null
  return (
    `The state of an older release of rxraft lacks ${missing.slice(0, 5).join(', ')} of \`initial\`, and the store takes that as deleted. ` +
    'If such a field is new, set it with a command or a migration.'
  )
}
