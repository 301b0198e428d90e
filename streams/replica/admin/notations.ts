import { childOf } from '../../../src/values/childOf.js'
import { escapeKey, toJson } from '../../../src/values/json.js'
import { isRecord, tablesOfSlice } from '../../../src/values/state.js'
import type { Caller } from './answers.js'
import type { AdminRange, Shown } from './protocol.js'

/** How a kind of state is written as JSON for an operator. */
export interface Notation {
  /** Converts the top level of a value into a form of JSON or a `KeyedMap`, so that a path can lead through it. */
  readonly toPlain: (value: unknown) => unknown
  readonly piecesOf: (value: unknown) => Iterable<string>
  /** Writes the rows of a table. It returns null for any other value. Only a store has tables. */
  readonly showTable?: (value: unknown, range: AdminRange, write: Caller['write']) => Promise<Shown['page']> | null
}

/** It is read like a record. A copy of a large one would block the replica. */
type KeyedMap = ReadonlyMap<unknown, unknown>

const kindOf = (value: unknown): string => Object.prototype.toString.call(value).slice('[object '.length, -1)

export const isMap = (value: unknown): value is KeyedMap => kindOf(value) === 'Map'

const hasParts = (value: unknown): value is object => Array.isArray(value) || isRecord(value) || isMap(value)

/** Like `childOf`, but also for a `Map` whose keys are strings or numbers. */
export const partOf = (parent: unknown, key: string): unknown =>
  isMap(parent) ? parent.get(parent.has(key) || String(Number(key)) !== key ? key : Number(key)) : childOf(parent, key)

/** Writes a list or a record. The mark `$more` counts the parts beyond `maxParts`. */
export function* eachPart(value: object, piecesOf: Notation['piecesOf'], maxParts = Infinity): Generator<string, void> {
  const keys = Array.isArray(value) ? null : isMap(value) ? [...value.keys()] : Object.keys(value)
  const { length } = keys ?? (value as ReadonlyArray<unknown>)
  yield keys === null ? '[' : '{'
  for (let at = 0; at < Math.min(length, maxParts); at++) {
    const key = String(keys === null ? at : keys[at])
    yield (at === 0 ? '' : ',') + (keys === null ? '' : `${JSON.stringify(escapeKey(key))}:`)
    yield* piecesOf(partOf(value, key))
  }
  const more = `"$more":${length - maxParts}`
  if (length > maxParts) yield keys === null ? `,{${more}}` : `,${more}`
  yield keys === null ? ']' : '}'
}

/** A `Map` counts as a record if that keeps its keys apart, and otherwise becomes a list of pairs. */
const plainMap = (map: KeyedMap): unknown => {
  const type = typeof map.keys().next().value === 'number' ? 'number' : 'string'
  for (const key of map.keys()) if (typeof key !== type) return [...map]
  return map
}

const toPlain = (value: unknown): unknown => {
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value))) return String(value)
  if (value === undefined || typeof value === 'function' || typeof value === 'symbol') return null
  if (typeof value !== 'object' || value === null || Array.isArray(value) || kindOf(value) === 'Uint8Array') return value
  if (isMap(value)) return plainMap(value)
  if ('toJSON' in value && typeof value.toJSON === 'function') return Reflect.apply(value.toJSON, value, []) ?? null
  return Symbol.iterator in value ? [...(value as Iterable<unknown>)] : value
}

const anyPieces = (value: unknown, ancestors: ReadonlyArray<unknown> = []): Iterable<string> => {
  if (ancestors.includes(value)) return ['{"$circular":true}']
  const plain = toPlain(value)
  if (!hasParts(plain)) return [toJson(plain)]
  const above = [...ancestors, value]
  return eachPart(plain, (part) => anyPieces(part, above))
}

/** With a codec of its own, the state of a `scanMachine` may hold any value. */
export const scanNotation: Notation = { toPlain, piecesOf: anyPieces }

const maxBriefParts = 500
const maxBriefPartLength = 2_000
const piecesPerChunk = 64
const largeMark = '{"$large":true}'

/** The first parts of a value, with the mark `$large` for each long one. A slice always keeps its tables. */
const briefOf = (value: unknown, notation: Notation): Iterable<string> => {
  const shortPart = (part: unknown): Iterable<string> => {
    let json = ''
    for (const piece of notation.piecesOf(part)) {
      if ((json += piece).length <= maxBriefPartLength) continue
      return tablesOfSlice('', part).length > 0 ? briefOf(part, notation) : [largeMark]
    }
    return [json]
  }
  return hasParts(value) ? eachPart(value, shortPart, maxBriefParts) : notation.piecesOf(value)
}

/** A chunk ends at each large part, because its short mark may have cost the JSON of a whole document. */
export function* briefChunksOf(value: unknown, notation: Notation): Generator<string, void> {
  let pieces: string[] = []
  for (const piece of briefOf(value, notation)) {
    pieces.push(piece)
    if (piece !== largeMark && pieces.length < piecesPerChunk) continue
    yield pieces.join('')
    pieces = []
  }
  yield pieces.join('')
}
