import type { Patch } from 'immer'
import { diff } from '../store/values/diff.js'
import type { Code } from './code.js'
import { isShortJson } from './shortJson.js'

/** A diff would see no change inside a `Map` or a `Date`, so a reader gets such a state as one patch of the root. */
export const patchesBetween = <S>({ isJson }: Pick<Code<S>, 'isJson'>, previous: S, state: S): ReadonlyArray<Patch> => {
  if (Object.is(previous, state)) return []
  const canDiff = isJson || (isShortJson(previous, Infinity) && isShortJson(state, Infinity))
  return canDiff ? diff(previous, state, []) : [{ op: 'replace', path: [], value: state }]
}
