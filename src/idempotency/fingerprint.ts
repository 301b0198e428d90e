import { crc32 } from '../crc32.js'
import { classOf } from '../options/kind.js'
import { isObjectLiteral } from '../records.js'

/*
 * A fingerprint tells a retry from another command with the same key. It has two checksums, and one match suffices.
 * The first is of the command's bytes, which ignore what the codec strips. The second is of the value that the program
 * has proposed. That value stays the same when the codec adds the time, or when a deployment changes the codec.
 *
 * The option `fingerprint` adds a third checksum, which alone decides if both calls have one. The first two stay, so
 * that a repeat survives the deployment that begins to give the option.
 */

export const fingerprintOf = (value: unknown, bytes: Uint8Array, named?: string): string => {
  const text = textOf(value, 0)
  const ofBytes = crc32(bytes)
  const ofValue = text === null ? ofBytes : fnv1a(text)
  const checksums = named !== undefined ? [ofBytes, ofValue, fnv1a(named)] : text === null ? [ofBytes] : [ofBytes, ofValue]
  return checksums.map((checksum) => checksum.toString(36)).join('.')
}

export const isSameCommand = (fingerprint: string, other: string): boolean => {
  if (fingerprint === other) return true
  const [ours, theirs] = [fingerprint.split('.'), other.split('.')]
  if (ours.length === 3 && theirs.length === 3) return ours[2] === theirs[2]
  return ours.some((checksum, i) => checksum === theirs[i])
}

/** FNV-1a over the code units. Encoding a short text as UTF-8 would take longer than its checksum. */
const fnv1a = (text: string): number => {
  let hash = 0x811c9dc5
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash >>> 0
}

/** A cycle ends here too. */
const maxDepth = 64

/** Equal values have the same text, whatever the order of their fields. Null if a part of it is not plain data. */
const textOf = (value: unknown, depth: number): string | null => {
  if (typeof value === 'string') return JSON.stringify(value)
  if (typeof value !== 'object' || value === null) return String(value)
  if (ArrayBuffer.isView(value)) return `<${crc32(new Uint8Array(value.buffer, value.byteOffset, value.byteLength))}>`
  if (depth === maxDepth) return null
  if ('toJSON' in value && typeof value.toJSON === 'function') return textOf((value.toJSON as () => unknown)(), depth + 1)
  const parts = partsOf(value)
  if (parts === null) return null
  const texts: string[] = []
  for (const part of parts) {
    const text = textOf(part, depth + 1)
    if (text === null) return null
    texts.push(text)
  }
  return Array.isArray(value) ? `[${texts.join()}]` : `{${texts.join()}}`
}

/** The class of an instance and its private fields may tell two commands apart, and only its codec knows them. */
const partsOf = (value: object): Iterable<unknown> | null => {
  if (Array.isArray(value) || /^(Map|Set)$/.test(classOf(value))) return value as Iterable<unknown>
  if (!isPlain(value)) return null
  const fields = Object.entries(value as Record<string, unknown>).filter(([, field]) => field !== undefined && typeof field !== 'function')
  return fields.sort(([a], [b]) => (a < b ? -1 : 1)).flat()
}

const isPlain = (value: object): boolean => isObjectLiteral(value) || Object.getPrototypeOf(value) === null
