import { utf8Length } from '../../../platform.js'
import { isRecord } from '../../../values/state.js'
import { isSelection } from '../../../values/tableInternals.js'
import { trackedBy } from './tracking.js'

export interface ResultSize {
  readonly rows: number
  readonly bytes: number
}

/** Names the limit that a size exceeds. Null if it fits. */
export const exceededLimit = (size: ResultSize, max: ResultSize): string | null => {
  if (size.rows > max.rows) return `${max.rows} rows (maxQueryRows)`
  return size.bytes > max.bytes ? `${max.bytes} bytes (maxQueryBytes)` : null
}

/** Ends the work on a result as soon as it cannot fit. */
export class ResultTooLarge extends Error {}

/** The size of a result, as far as it is made. */
export class SizeCounter implements ResultSize {
  rows = 0
  bytes = 0

  constructor(private readonly max: ResultSize) {}

  /** Throws `ResultTooLarge`. */
  add(unit: keyof ResultSize, count: number): void {
    this[unit] += count
    const limit = exceededLimit(this, this.max)
    if (limit !== null) throw new ResultTooLarge(`its result has more than ${limit}. Give each selection a lower \`limit\`.`)
  }
}

const bytesOfLeaf = (value: unknown): number => {
  if (typeof value === 'string') return utf8Length(value) + 2
  return typeof value === 'number' || typeof value === 'boolean' || value === null ? String(value).length : 0
}

/** Counts the bytes that a `select` has made, as JSON and at least. So a value that cannot fit is never copied. */
export const countOwnBytes = (value: unknown, size: SizeCounter): void => {
  if (trackedBy(value) !== undefined || isSelection(value)) return
  size.add('bytes', bytesOfLeaf(value))
  if (Array.isArray(value)) {
    size.add('bytes', value.length)
    for (const item of value) countOwnBytes(item, size)
  }
  if (!isRecord(value)) return
  for (const key of Object.keys(value)) {
    if (value[key] === undefined) continue
    size.add('bytes', key.length + 4)
    countOwnBytes(value[key], size)
  }
}
