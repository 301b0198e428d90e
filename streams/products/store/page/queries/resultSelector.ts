import type { Patch } from 'immer'
import { hasSameItems } from '../../../../../src/hasSameItems.js'
import { createSourceSelector, SelectedRows, type StateLayers } from '../../../../../src/products/store/page/optimisticRows.js'
import {
  hasValue,
  loadingResult,
  type PackedResult,
  type QueryResult,
  type WireResult,
} from '../../../../../src/products/store/query/results.js'
import { applyPatches } from '../../../../../src/values/applyPatches.js'
import { shallow } from '../../read/shallow.js'
import { forReaders } from '../../../../../src/values/forReaders.js'

/** `Behind`: a server follows the query, but its result may lack a pending command of the page. */
export type Freshness = 'Live' | 'Behind' | 'Stored'

/**
 * Makes a memoized selector that turns what the server has sent for one query into the `QueryResult` for its
 * subscribers. It returns the same object until something changes.
 */
export const createResultSelector = (): ((
  result: WireResult | undefined,
  freshness: Freshness,
  layers: StateLayers,
) => QueryResult<unknown>) => {
  let memo: Unpacked | undefined
  let last: QueryResult<unknown> = loadingResult
  const toQueryResult = (result: WireResult | undefined, freshness: Freshness, layers: StateLayers): QueryResult<unknown> => {
    memo = result !== undefined && hasValue(result) ? unpack(result, layers, memo) : undefined
    // Without rows it might say that the row which the page has just made does not exist.
    const isEarly = freshness === 'Behind' && last === loadingResult && !memo?.parts.some(hasRows)
    if (result === undefined || isEarly) return loadingResult
    if (!hasValue(result)) return result
    return { _tag: freshness === 'Live' ? 'Live' : 'Stored', value: memo!.value }
  }
  return (result, freshness, layers) => {
    const next = toQueryResult(result, freshness, layers)
    return forReaders(shallow(next, last) ? last : (last = Object.freeze(next)))
  }
}

interface Unpacked {
  readonly result: PackedResult
  readonly layers: StateLayers
  readonly selectors: ReadonlyArray<(layers: StateLayers) => unknown>
  /** The row or the selection of each source. */
  readonly parts: ReadonlyArray<unknown>
  readonly value: unknown
}

/** Unpacks the rows of a result, with the edits of the pending commands. */
const unpack = (result: PackedResult, layers: StateLayers, last: Unpacked | undefined): Unpacked => {
  if (last?.result === result && shallow(last.layers, layers)) return last
  const selectors = last?.result === result ? last.selectors : result.sources.map((source) => createSourceSelector(result, source))
  const parts = selectors.map((select, i) => reuseIfEqual(select(layers), last?.parts[i]))
  const patches = result.sources.map(({ at }, i): Patch => ({ op: 'replace', path: [...at], value: parts[i] }))
  const isSame = last !== undefined && last.result.value === result.value && hasSameItems(parts, last.parts)
  return { result, layers, selectors, parts, value: isSame ? last.value : applyPatches(result.value, patches) }
}

const hasRows = (part: unknown): boolean => !(part instanceof SelectedRows) || part.size > 0

/** A selection stays the same object while its rows do, so that a list need not be rendered again. */
const reuseIfEqual = (part: unknown, former: unknown): unknown =>
  part !== former && part instanceof SelectedRows && former instanceof SelectedRows && isSameSelection(part, former) ? former : part

const isSameSelection = (a: SelectedRows, b: SelectedRows): boolean =>
  a.next === b.next && hasSameItems([...a.values()], [...b.values()]) && hasSameItems([...a.keys()], [...b.keys()])
