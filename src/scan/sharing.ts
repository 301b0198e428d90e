import { freeze, type Patch } from 'immer'
import { classOf } from '../options/kind.js'
import { isSameTemporal } from '../options/temporal.js'
import { changedItems, changedKeys, manyParts } from '../values/changedParts.js'
import { gapsBetween } from '../values/gaps.js'
import type { State } from '../values/state.js'
import { isObject, isObjectLiteral, partAt } from '../records.js'

/*
 * A decoded state consists of new objects. Its unchanged parts get their former identity back, because
 * `distinctUntilChanged()` on a part of `value$` relies on that.
 */

type Parts = ReadonlyArray<readonly [key: unknown, part: unknown]>

const partsOf = (value: unknown): Parts | null => {
  if (isObjectLiteral(value)) return Object.entries(value)
  const name = classOf(value)
  const isCollection = ['Array', 'Map', 'Set'].includes(name) && (value as object).constructor.name === name
  return isCollection ? [...(value as ReadonlyMap<unknown, unknown>).entries()] : null
}

const rebuild = (like: unknown, parts: Parts): unknown => {
  if (Array.isArray(like)) return parts.map(([, part]) => part)
  if (classOf(like) === 'Map') return new Map(parts)
  return classOf(like) === 'Set' ? like : Object.fromEntries(parts as Iterable<readonly [string, unknown]>)
}

/** `next` with the parts of `previous` that are equal. With `isNew`, the result itself is never `previous`. */
export const shareParts = <S>(previous: unknown, next: S, isNew = false): S => {
  // Two equal texts take twice the memory of one.
  if (typeof next === 'string' && previous === next) return previous as S
  if (typeof next !== 'object' || (previous === next && !isNew) || classOf(previous) !== classOf(next)) return next
  const before = partsOf(previous)
  const after = partsOf(next)
  if (before === null || after === null) return !isNew && isSameTemporal(previous, next) ? (previous as S) : next
  const former = new Map(before)
  const shared = after.map(([key, part]) => [key, shareParts(former.get(key), part)] as const)
  const isEqual =
    before.length === shared.length && shared.every(([key, part], i) => key === before[i]![0] && Object.is(part, before[i]![1]))
  return (isEqual && !isNew ? previous : freeze(rebuild(next, shared))) as S
}

/** A patch may replace a whole object for a change of some parts. The other parts keep their identity in `base`. */
export const sharePatch = (base: unknown, patch: Patch): Patch => {
  const isInserted = patch.op === 'add' && typeof patch.path.at(-1) === 'number'
  if (isInserted || !isObject(patch.value)) return patch
  return { ...patch, value: shareParts(patch.path.reduce(partAt, base), freeze(patch.value, true)) }
}

/** The keys or indexes at which a container may differ from the one that stood at its place. */
export const changedPartsOf = (value: State, before: State): Iterable<string | number> => {
  if (!Array.isArray(value)) return changedKeys(value, before).changed
  return (Array.isArray(before) ? changedItems(value, before)?.changed : undefined) ?? value.keys()
}

const fewItems = 64

/**
 * A long list in which a few items have changed in place, or have come at its end, needs no alignment. A short list
 * skips it only for one such item, because two changed items may be a queue that has moved on.
 */
export const quickGaps: typeof gapsBetween = (before, after) => {
  const changes = after.length >= before.length ? changedItems(after, before) : null
  if (changes === null || changes.changed.length > (after.length < manyParts ? 1 : fewItems)) return gapsBetween(before, after)
  const { changed, tailAt } = changes
  const displaced = new Set(changed.map((at) => before[at]))
  const hasMoved =
    (tailAt < after.length && after.length > before.length) || changed.some((at) => isObject(after[at]) && displaced.has(after[at]))
  return hasMoved
    ? gapsBetween(before, after)
    : changed.map((at) => ({ at, removed: at < before.length ? [before[at]!] : [], added: [after[at]!] }))
}

/**
 * An item that has changed in place may now equal its former neighbour. `gapsBetween` takes that for a move, and
 * followers would then give the item the untouched parts of that neighbour.
 */
export const gapsInPlace: typeof gapsBetween = (before, after) => {
  const gaps = quickGaps(before, after)
  const shift = gaps.find(({ removed, added }) => removed.length !== added.length)
  if (shift === undefined) return gaps
  const { at, removed, added } = shift
  const next = after[at + added.length]
  const hasMoved = isObject(next) && next === before[at + removed.length]
  const firstShifted = at + Math.min(removed.length, added.length)
  if (hasMoved || !after.slice(firstShifted).some((item, i) => haveCommonPart(before[firstShifted + i], item))) return gaps
  return [...gaps.slice(0, gaps.indexOf(shift)), { at, removed: before.slice(at), added: after.slice(at) }]
}

const haveCommonPart = (a: unknown, b: unknown): boolean =>
  isObject(a) && isObject(b) && (a === b || Object.entries(a).some(([key, part]) => haveCommonPart(part, partAt(b, key))))
