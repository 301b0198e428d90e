import { supports } from '../../../values/formats.js'
import type { StoreEntry } from '../log/entry.js'
import type { ReplicaState } from '../log/replica.js'
import { foreignFieldsOf, hasPath, newPathsOf, parsePath, type Paths } from '../../../values/initialPaths.js'
import { partAt, type State } from '../../../values/state.js'
import { isTable } from '../../../values/tableInternals.js'

/** Says what may surprise the author of `initial` when the replica applies this entry. Null if nothing does. */
export const warningAboutPaths = (initial: State, replica: ReplicaState, entry: StoreEntry): string | null => {
  if (entry._tag === 'Extend') return replacedKey(initial, replica, entry.paths)
  if (entry._tag === 'Format' && !supports(replica, 'changes')) return missingFields(replica, entry.paths ?? [])
  return null
}

/** Says that a replica reads a field which only its own `initial` has, if that may have a computed key. Else null. */
export const warningAboutOwnField = (initial: State, known: Paths): string | null => {
  const found = findReplacedKey(initial, known, newPathsOf(initial, known))
  if (found === null) return null
  return (
    `This replica reads ${found.added} from its own \`initial\`, which lacks ${found.lost} of the log, so other replicas may read another state. ` +
    `That ends with the deployment of a renamed field. If that key is computed, it does not end: ${keyAdvice}`
  )
}

const keyAdvice = 'use a fixed key, or add the value with a command.'

const replacedKey = (initial: State, { paths }: ReplicaState, added: ReadonlyArray<string>): string | null => {
  const found = findReplacedKey(initial, paths, added)
  if (found === null) return null
  return (
    `The store adds ${found.added}, which is new in \`initial\`, while ${found.lost} is no longer there. ` +
    `If that key is computed, each start adds another: ${keyAdvice}`
  )
}

/** A key that is computed at each start looks like a new field each time. */
const findReplacedKey = (initial: State, known: Paths, added: ReadonlyArray<string>): Record<'added' | 'lost', string> | null => {
  const foreign = foreignFieldsOf(initial, known)
  const path = added.map(parsePath).find((place) => foreign.has(place[0]) && !isTable(partAt(initial, place)))
  return path === undefined ? null : { added: path.join('.'), lost: `${path[0]}.${foreign.get(path[0])?.at(-1)}` }
}

const missingFields = ({ state }: ReplicaState, known: ReadonlyArray<string>): string | null => {
  const missing = known.filter((path) => !hasPath(state, path)).map((path) => parsePath(path).join('.'))
  if (missing.length === 0) return null
  return (
    `The state of an older release of rxraft lacks ${missing.slice(0, 5).join(', ')} of \`initial\`, and the store takes that as deleted. ` +
    'If such a field is new, set it with a command or a migration.'
  )
}
