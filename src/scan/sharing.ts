import { freeze } from 'immer'
import { classOf } from '../options/kind.js'
import { isPlainRecord } from './fields.js'

/*
 * A decoded state consists of new objects. Its unchanged parts get their former identity back, because
 * `distinctUntilChanged()` on a part of `value$` relies on that.
 */

type Parts = ReadonlyArray<readonly [key: unknown, part: unknown]>

const partsOf = (value: unknown): Parts | null => {
  if (isPlainRecord(value))
    return Object.getPrototypeOf(value) !== null && value.constructor?.name === 'Object' ? Object.entries(value) : null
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
  if (typeof next !== 'object' || (previous === next && !isNew) || classOf(previous) !== classOf(next)) return next
  const before = partsOf(previous)
  const after = partsOf(next)
  if (before === null || after === null) return next
  const former = new Map(before)
  const shared = after.map(([key, part]) => [key, shareParts(former.get(key), part)] as const)
  const isEqual =
    before.length === shared.length && shared.every(([key, part], i) => key === before[i]![0] && Object.is(part, before[i]![1]))
  return (isEqual && !isNew ? previous : freeze(rebuild(next, shared))) as S
}
