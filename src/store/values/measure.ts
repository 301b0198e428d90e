import { atOnce, type TimeSliced } from '../../service/timeSlices.js'
import { isBytes } from './plain.js'
import { bytesOfBytes, bytesOfText, containerBytes, scalarBytes } from './size.js'
import { inside, isTable } from '../table/inside.js'

/*
 * The objects that states hold, and their sizes. They are frozen and have no flaw. So the checks after a reducer pass
 * over them, and a restored server checks the same parts as all others.
 */

export interface Measure {
  readonly bytes: number
  /** The levels of objects and arrays. */
  readonly height: number
  readonly hasTable: boolean
  readonly hasBytes: boolean
}

/** Null: its measure was not needed yet. */
const known = new WeakMap<object, Measure | null>()

export const isKnown = (value: object): boolean => known.has(value)

/** For a frozen object whose parts are known. */
export const addKnown = (value: object): void => void known.set(value, null)

/** Makes a part of a state known. */
export const trust = (value: unknown): void => {
  if (typeof value === 'object' && value !== null && !known.has(value)) measureOf(value)
}

export const measureOf = (value: unknown): Measure => readyMeasureOf(value) ?? atOnce(measuring(value))

/** The bytes of a part with its key in an object. An item of an array has none. */
export const bytesOfKey = (key: string | number): number => (typeof key === 'string' ? bytesOfText(key) : 0)

const partsPerStep = 1_024

/** An object whose first parts are measured. */
interface Measured {
  readonly value: Readonly<Record<string | number, unknown>>
  /** Null for an array. */
  readonly keys: ReadonlyArray<string> | null
  readonly length: number
  count: number
  bytes: number
  height: number
  hasTable: boolean
  hasBytes: boolean
}

/**
 * Measures a state or a part of it, freezes it, and makes it known. It does not recurse: a store of an older release
 * may have grown deeper than the stack.
 */
export function* measuring(root: unknown): TimeSliced<Measure> {
  const path: Measured[] = []
  let next = root
  for (let steps = 1; ; steps++) {
    const measure = readyMeasureOf(next)
    let parent = path.at(-1)
    if (measure === undefined) path.push((parent = begun(next as object)))
    else if (parent === undefined) return measure
    else {
      parent.bytes += bytesOfKey(keyOf(parent)) + measure.bytes
      parent.height = Math.max(parent.height, measure.height + 1)
      parent.hasTable ||= measure.hasTable
      parent.hasBytes ||= measure.hasBytes
      parent.count++
    }
    if (parent.count < parent.length) next = parent.value[keyOf(parent)]
    else {
      const { value, bytes, height, hasTable, hasBytes } = path.pop()!
      known.set(Object.freeze(value), { bytes, height, hasTable, hasBytes })
      next = value
    }
    if (steps % partsPerStep === 0) yield
  }
}

const keyOf = ({ keys, count }: Measured): string | number => keys?.[count] ?? count

const begun = (value: object): Measured => {
  const keys = Array.isArray(value) ? null : Object.keys(value)
  const length = (keys ?? (value as ReadonlyArray<unknown>)).length
  return { value: value as Measured['value'], keys, length, count: 0, bytes: containerBytes, height: 1, hasTable: false, hasBytes: false }
}

const leaf = (bytes: number): Measure => ({ bytes, height: 0, hasTable: false, hasBytes: false })
const [ofNothing, ofScalar] = [leaf(0), leaf(scalarBytes)]

/** Undefined for an object or an array that is not measured yet. */
const readyMeasureOf = (value: unknown): Measure | undefined => {
  if (typeof value === 'string') return leaf(bytesOfText(value))
  if (typeof value !== 'object' || value === null) return value === undefined ? ofNothing : ofScalar
  const measure = known.get(value)
  if (measure !== null && measure !== undefined) return measure
  if (isTable(value)) return { bytes: containerBytes + value[inside].bytes, height: 0, hasTable: true, hasBytes: false }
  if (!isBytes(value)) return undefined
  addKnown(value)
  return { ...leaf(bytesOfBytes(value)), hasBytes: true }
}
