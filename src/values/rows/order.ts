/*
 * An order-preserving encoding of keys and index values. The encoded form is called a head, because a line begins with
 * it. Two heads compare as their values do, by UTF-16 code units, which no locale changes. A head ends with a tab,
 * which is lower than all its other characters.
 */

/** A value by which an index finds rows. Their order is false, true, numbers, strings. */
export type IndexValue = string | number | boolean

export const isIndexValue = (value: unknown): value is IndexValue =>
  typeof value === 'string' || typeof value === 'boolean' || (typeof value === 'number' && !Number.isNaN(value))

/* eslint-disable no-control-regex -- these characters are the subject */

/**
 * Control characters would end a head or a line, and UTF-8 has no form for half of a surrogate pair. Each of them
 * becomes two characters: the mark of its range, and its distance from the start of that range.
 */
const unfit = /[\0-\x1f\ud7ff-\udfff]/g
const marked = /[\x1f\ud7ff][^]/g
const controlMark = 0x1f
const surrogateMark = 0xd7ff
const distanceZero = 0x40

const escape = (character: string): string => {
  const code = character.charCodeAt(0)
  return code <= controlMark
    ? String.fromCharCode(controlMark, distanceZero + code)
    : String.fromCharCode(surrogateMark, distanceZero + code - surrogateMark)
}

const unescape = (pair: string): string =>
  String.fromCharCode((pair.charCodeAt(0) === controlMark ? 0 : surrogateMark) + pair.charCodeAt(1) - distanceZero)

export const headOfKey = (key: string): string => `${key.replace(unfit, escape)}\t`

export const keyOfHead = (head: string): string => head.slice(0, -1).replace(marked, unescape)

/** The first head of a line. */
export const headOfLine = (line: string): string => line.slice(0, line.indexOf('\t') + 1)

/** The head of a later field of an index that has no value. It is below those of all values. */
export const headOfNull = 'b\t'

export const headOfValue = (value: IndexValue): string => {
  if (typeof value === 'boolean') return value ? 'b1\t' : 'b0\t'
  return typeof value === 'number' ? `n${digitsOf(value)}\t` : `t${headOfKey(value)}`
}

const float = new DataView(new ArrayBuffer(8))
const hexDigits = '0123456789abcdef'

/** The bits of IEEE 754 rise with the number if the sign is turned, and all bits of a negative number. */
const digitsOf = (value: number): string => {
  float.setFloat64(0, value + 0) // -0 becomes 0.
  let digits = ''
  for (let i = 15; i >= 0; i--) {
    const signBit = i < 2 ? 0x80 : 0
    const byte = float.getUint8(i >> 1) ^ (value < 0 ? 0xff : signBit)
    const digit = i % 2 === 0 ? byte >> 4 : byte & 0xf
    if (digit !== 0 || digits !== '') digits = hexDigits[digit]! + digits // Zeros at the end are left out.
  }
  return digits
}

/** The number of which `headOfValue` made this head. */
export const numberOfHead = (head: string): number => {
  const bits = BigInt(`0x${head.slice(1, -1).padEnd(16, '0')}`)
  float.setBigUint64(0, bits >> 63n === 1n ? bits ^ (1n << 63n) : ~bits)
  return float.getFloat64(0)
}
