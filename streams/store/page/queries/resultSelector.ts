import type { Patch } from 'immer'
import { drawn, editsOf, isSameList, SelectedRows, type Stages } from '../../../../src/store/page/optimisticRows.js'
import { isSelected, loadingResult, type QueryResult, type Result, type Selected } from '../../../../src/store/query/results.js'
import { applyPatches } from '../../../../src/store/values/applyPatches.js'
import { shallow } from '../../read/shallow.js'

/** Makes the function that shows the results of one query. It returns the same object until there is something new. */
export const showing = (): ((result: Result | undefined, isLive: boolean, stages: () => Stages) => QueryResult<unknown>) => {
  const valueOf = drawing()
  let last: QueryResult<unknown> = loadingResult
  const toQueryResult = (result: Result | undefined, isLive: boolean, stages: () => Stages): QueryResult<unknown> => {
    if (result === undefined) return loadingResult
    if (!isSelected(result)) return result
    return { _tag: isLive ? 'Live' : 'Stored', value: valueOf(result, stages()) }
  }
  return (result, isLive, stages) => {
    const next = toQueryResult(result, isLive, stages)
    const isSame = next._tag === last._tag && (next._tag === 'Refused' ? shallow(next, last) : next.value === last.value)
    return isSame ? last : (last = next)
  }
}

interface Drawing {
  readonly result: Selected
  readonly stages: Stages
  /** The row or the selection of each source. */
  readonly parts: ReadonlyArray<unknown>
  readonly isEdited: boolean
  readonly value: unknown
}

const drawing = (): ((result: Selected, stages: Stages) => unknown) => {
  let last: Drawing | undefined
  return (result, stages) => {
    const isSameResult = last?.result === result
    if (isSameResult && shallow(last!.stages, stages)) return last!.value
    const edits = result.sources.map((source) => editsOf(source, stages))
    const isEdited = edits.some((one) => one !== null)
    const parts =
      isSameResult && !isEdited && !last!.isEdited
        ? last!.parts
        : result.sources.map((source, i) => unlessSame(drawn(result, source, edits[i]!), last?.parts[i]))
    const patches = result.sources.map(({ at }, i): Patch => ({ op: 'replace', path: [...at], value: parts[i] }))
    const value = isSameResult && isSameList(parts, last!.parts) ? last!.value : applyPatches(result.value, patches)
    last = { result, stages, parts, isEdited, value }
    return value
  }
}

/** A selection stays the same object while its rows do, so that a list need not be rendered again. */
const unlessSame = (part: unknown, former: unknown): unknown =>
  part instanceof SelectedRows && former instanceof SelectedRows && part.next === former.next && shallow(part, former) ? former : part
