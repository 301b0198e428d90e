import { atOnce, type TimeSliced } from '../timeSlices.js'
import { noteBytes } from './bytes.js'
import { isBytes } from './plain.js'
import { bytesOfBytes, bytesOfText, containerBytes, scalarBytes } from './size.js'
import { internals, isTable } from './tableInternals.js'

/*
 * A cache of the objects that states hold, with their sizes. A known object is frozen and can be replicated. So the
 * check after a reducer skips it, and costs only as much as the change.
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

export const isKnown = (value: object): boolean => known.get(value) !== undefined

/** For a frozen object whose parts are known. */
export const addKnown = (value: object): void => void known.set(value, null)

/** Measures and freezes a part of a state, unless it is known. */
export const measureIfNew = (value: unknown): void => {
  if (isUnknown(value)) measureOf(value)
}

/** The same in time slices. */
export function* measureIfNewSliced(value: unknown): Generator<undefined, void> {
  if (isUnknown(value)) yield* measureSliced(value) as Generator<undefined, Measure>
}

export const isUnknown = (value: unknown): boolean => typeof value === 'object' && value !== null && !isTable(value) && !isKnown(value)

export const measureOf = (value: unknown): Measure => cachedMeasureOf(value) ?? atOnce(measureSliced(value))

/** The bytes of a part with its key in an object. An item of an array has none. */
export const bytesOfKey = (key: string | number): number => (typeof key === 'string' ? bytesOfText(key) : 0)

const partsPerStep = 1_024

/** An object or an array whose first `count` parts are measured, and their sum. */
type Frame = { -readonly [Field in keyof Measure]: Measure[Field] } & {
  readonly value: object
  /** An array has none. */
  readonly keys: ReadonlyArray<string>
  readonly length: number
  count: number
}

/**
 * Measures a state or a part of it, freezes it, and makes it known. It has a stack of its own: a store of an older
 * release may have grown deeper than that of the engine.
 */
export function* measureSliced(root: unknown): TimeSliced<Measure> {
  const ready = cachedMeasureOf(root)
  if (ready !== undefined) return ready
  const stack = [openFrame(root as object)]
  for (let steps = 1; ; steps++) {
    const top = stack.at(-1)!
    if (top.count < top.length) {
      const part: unknown = Reflect.get(top.value, nextKeyOf(top))
      const measure = cachedMeasureOf(part)
      if (measure === undefined) stack.push(openFrame(part as object))
      else add(top, measure)
    } else {
      const measure = closeFrame(stack.pop()!)
      if (stack.length === 0) return measure
      add(stack.at(-1)!, measure)
    }
    if (steps % partsPerStep === 0) yield
  }
}

const openFrame = (value: object): Frame => {
  const keys = Array.isArray(value) ? [] : Object.keys(value)
  const { length } = Array.isArray(value) ? value : keys
  return { value, keys, length, count: 0, bytes: containerBytes, height: 1, hasTable: false, hasBytes: false }
}

const nextKeyOf = ({ keys, count }: Frame): string | number => keys[count] ?? count

/** Adds the measure of the next part. */
const add = (frame: Frame, part: Measure): void => {
  frame.bytes += bytesOfKey(nextKeyOf(frame)) + part.bytes
  frame.height = Math.max(frame.height, part.height + 1)
  frame.hasTable ||= part.hasTable
  frame.hasBytes ||= part.hasBytes
  frame.count++
}

const closeFrame = ({ value, bytes, height, hasTable, hasBytes }: Frame): Measure => {
  const measure = { bytes, height, hasTable, hasBytes }
  known.set(Object.freeze(value), measure)
  return measure
}

const leaf = (bytes: number): Measure => ({ bytes, height: 0, hasTable: false, hasBytes: false })
const ofNothing = leaf(0)
const ofScalar = leaf(scalarBytes)

/** Undefined for an object or an array that is not measured yet. */
const cachedMeasureOf = (value: unknown): Measure | undefined => {
  if (typeof value === 'string') return leaf(bytesOfText(value))
  if (typeof value !== 'object' || value === null) return value === undefined ? ofNothing : ofScalar
  const measure = known.get(value)
  if (measure !== null && measure !== undefined) return measure
  if (isTable(value)) return { bytes: containerBytes + value[internals].bytes, height: 0, hasTable: true, hasBytes: false }
  if (!isBytes(value)) return undefined
  noteBytes()
  addKnown(value)
  return { ...leaf(bytesOfBytes(value)), hasBytes: true }
}
