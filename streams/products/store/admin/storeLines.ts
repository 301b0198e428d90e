import { type BehaviorSubject, filter, map, mergeMap, type Observable, skip } from 'rxjs'
import type { ReplicaChange, ReplicaState } from '../../../../src/products/store/log/replica.js'
import { declinedProblem } from '../../../../src/products/store/reduce/rootReducer.js'
import { toJson } from '../../../../src/values/json.js'
import { positionText } from '../../../server/changes/position.js'
import type { ThrownCommand } from '../../../replica/admin/lastErrors.js'
import type { RequestOf } from '../../../replica/admin/protocol.js'
import type { Lines, Timed } from '../../../replica/admin/lines.js'

export const storeLines = (
  replica$: BehaviorSubject<ReplicaState>,
  { prefix, withPatches, maxPatchBytes = Infinity }: RequestOf<'Follow'>,
): Lines => ({
  after: replica$.value.appliedIndex,
  line$: replica$.pipe(
    skip(1),
    mergeMap(({ changes }) => changes.filter(({ command }) => command?.type.startsWith(prefix) ?? true)),
    map((change) => storeLine(change, withPatches && change.patches.footprint <= maxPatchBytes)),
  ),
})

export const thrownInStore = (replica$: Observable<ReplicaState>): Observable<ThrownCommand> =>
  replica$.pipe(
    filter(({ changes }) => changes.some(hasThrown)),
    mergeMap(({ changes }) => changes.filter(hasThrown)),
    map((change) => {
      const text = storeLine(change, true, { at: change.now })
      return { type: change.command!.type, bytes: text.length, line: () => text }
    }),
  )

const hasThrown = ({ command, problem }: ReplicaChange): boolean => command !== null && problem !== null && problem !== declinedProblem

/** A change without a command has replaced the whole state. */
const storeLine = (change: ReplicaChange, withPatches: boolean, time: Timed = {}): string => {
  const { index, command, problem, patches } = change
  const position = positionText(change)
  if (command === null) return toJson({ index, position, outcome: 'Replaced' })
  const outcome = hasThrown(change) ? 'Threw' : problem === null ? 'Reduced' : 'Declined'
  const more = { ...(outcome === 'Threw' && { problem }), ...(withPatches && { patches: patches() }) }
  return toJson({ index, position, outcome, ...command, ...more, ...time })
}
