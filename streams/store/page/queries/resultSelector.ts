import type { Patch } from 'immer'
import { findPendingEdits, isSameList, resolveSource, SelectedRows, type StateLayers } from '../../../../src/store/page/optimisticRows.js'
import { hasValue, loadingResult, type PackedResult, type QueryResult, type WireResult } from '../../../../src/store/query/results.js'
import { applyPatches } from '../../../../src/store/values/applyPatches.js'
import { shallow } from '../../read/shallow.js'

/**
 * Makes a memoized selector that turns what the server has sent for one query into the `QueryResult` for its
 * subscribers. It returns the same object until something changes.
 */
export const createResultSelector = (): ((
  result: WireResult | undefined,
  isLive: boolean,
  layers: () => StateLayers,
) => QueryResult<unknown>) => {
  const selectValue = createValueSelector()
  let last: QueryResult<unknown> = loadingResult
  const toQueryResult = (result: WireResult | undefined, isLive: boolean, layers: () => StateLayers): QueryResult<unknown> => {
    if (result === undefined) return loadingResult
    if (!hasValue(result)) return result
    return { _tag: isLive ? 'Live' : 'Stored', value: selectValue(result, layers()) }
  }
  return (result, isLive, layers) => {
    const next = toQueryResult(result, isLive, layers)
    const isSame = next._tag === last._tag && (next._tag === 'Refused' ? shallow(next, last) : next.value === last.value)
    return isSame ? last : (last = next)
  }
}

interface Memo {
  readonly result: PackedResult
  readonly layers: StateLayers
  /** The row or the selection of each source. */
  readonly parts: ReadonlyArray<unknown>
  readonly isEdited: boolean
  readonly value: unknown
}

/** Makes a memoized selector that unpacks the rows of a result, with the edits of the pending commands. */
const createValueSelector = (): ((result: PackedResult, layers: StateLayers) => unknown) => {
  let last: Memo | undefined
  return (result, layers) => {
    const isSameResult = last?.result === result
    if (isSameResult && shallow(last!.layers, layers)) return last!.value
    const edits = result.sources.map((source) => findPendingEdits(source, layers))
    const isEdited = edits.some((one) => one !== null)
    const parts =
      isSameResult && !isEdited && !last!.isEdited
        ? last!.parts
        : result.sources.map((source, i) => reuseIfEqual(resolveSource(result, source, edits[i]!), last?.parts[i]))
    const patches = result.sources.map(({ at }, i): Patch => ({ op: 'replace', path: [...at], value: parts[i] }))
    const value = isSameResult && isSameList(parts, last!.parts) ? last!.value : applyPatches(result.value, patches)
    last = { result, layers, parts, isEdited, value }
    return value
  }
}

/** A selection stays the same object while its rows do, so that a list need not be rendered again. */
const reuseIfEqual = (part: unknown, former: unknown): unknown =>
  part instanceof SelectedRows && former instanceof SelectedRows && part.next === former.next && shallow(part, former) ? former : part
