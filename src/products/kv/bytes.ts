import { either } from 'fp-ts'
import { type Key, key, keyOfBytes } from '../service/key.js'

/** Bytes that cannot be read. */
export interface BadBytes {
  readonly _tag: 'BadBytes'
  /** The offset of the first wrong byte. */
  readonly at: number
  readonly reason: string
}

/**
 * Writes into one growing buffer: numbers as little-endian base 128 (up to 2^53 - 1), bytes with their length before
 * them.
 */
export class Writer {
  private buffer = new Uint8Array(64)
  length = 0

  byte(n: number): void {
    this.reserve(1)
    this.buffer[this.length++] = n
  }

  flag(yes: boolean): void {
    this.byte(yes ? 1 : 0)
  }

  number(n: number): void {
    if (!Number.isSafeInteger(n) || n < 0) throw new RangeError(`${n} is not a whole number from 0 to 2^53 - 1`)
    this.reserve(8)
    let rest = n
    while (rest >= 0x80) {
      this.buffer[this.length++] = (rest % 0x80) | 0x80
      rest = Math.floor(rest / 0x80)
    }
    this.buffer[this.length++] = rest
  }

  /** Four bytes, little-endian. */
  word(n: number): void {
    for (let shift = 0; shift < 32; shift += 8) this.byte((n >>> shift) & 0xff)
  }

  bytes(bytes: Uint8Array): void {
    // A text would become zeros.
    if (!(ArrayBuffer.isView(bytes) || isListOfBytes(bytes))) throw new TypeError('A value must be a Uint8Array: encode it first.')
    this.number(bytes.length)
    this.append(bytes)
  }

  /** Bytes without their length. */
  append(bytes: Uint8Array): void {
    this.reserve(bytes.length)
    this.buffer.set(bytes, this.length)
    this.length += bytes.length
  }

  key(k: string): void {
    this.number(k.length)
    this.reserve(k.length)
    let units = 0
    for (let i = 0; i < k.length; i++) {
      const unit = k.charCodeAt(i)
      units |= unit
      this.buffer[this.length++] = unit
    }
    if (units > 0xff) throw new RangeError('a key is a binary string, one unit per byte: make it with keyOfBytes')
  }

  /** A copy of everything written since the last `take`. */
  take(): Uint8Array {
    const taken = this.buffer.slice(0, this.length)
    this.length = 0
    return taken
  }

  /** The same without a copy. It is valid until the next write. */
  lend(): Uint8Array {
    const lent = this.buffer.subarray(0, this.length)
    this.length = 0
    return lent
  }

  private reserve(bytes: number): void {
    if (this.length + bytes <= this.buffer.length) return
    const larger = new Uint8Array(Math.max(this.buffer.length * 2, this.length + bytes + spareBytes))
    larger.set(this.buffer)
    this.buffer = larger
  }
}

/** Some short fields follow most values, and they need no second buffer. */
const spareBytes = 32

/** The deepest nesting that is read. It bounds the stack that hostile bytes can use. */
const deepest = 128

/**
 * Reads what `Writer` wrote, and any other bytes. It never throws. It keeps the first fault, and then reads everything
 * as zero and empty; `done` reports the fault. So a loop over a count ends at a fault: `for (…; i < count &&
 * reader.sound; …)`.
 */
export class KvReader {
  protected at = 0
  private depth = 0
  private fault: BadBytes | null = null

  /** The deepest nesting that may follow. */
  maxDepth = deepest

  constructor(protected source: Uint8Array) {}

  get sound(): boolean {
    return this.fault === null
  }

  get remaining(): number {
    return this.source.length - this.at
  }

  get offset(): number {
    return this.at
  }

  /** Reads a value that is nested in a value of its own kind. */
  nested<A>(read: () => A): A {
    this.depth++
    if (this.depth > this.maxDepth) this.fail(`nested deeper than ${this.maxDepth}`)
    const a = read()
    this.depth--
    return a
  }

  fail(reason: string): void {
    this.fault ??= { _tag: 'BadBytes', at: this.offset, reason }
    this.at = this.source.length
  }

  private has(bytes: number): boolean {
    return this.remaining >= bytes || this.refill(bytes)
  }

  /** Where the bytes end, a reader of a longer source gets at least so many here. False: there are none. */
  protected refill(_bytes: number): boolean {
    return false
  }

  byte(): number {
    if (this.has(1)) return this.source[this.at++] as number
    this.fail('the bytes end too early')
    return 0
  }

  /** Reads the next byte if it is `expected`, and returns whether it was. */
  skip(expected: number): boolean {
    const isNext = this.has(1) && this.source[this.at] === expected
    if (isNext) this.at++
    return isNext
  }

  flag(): boolean {
    const byte = this.byte()
    if (byte > 1) this.fail(`a flag is 0 or 1, not ${byte}`)
    return byte === 1
  }

  number(): number {
    let n = 0
    for (let scale = 1; scale < 2 ** 56; scale *= 0x80) {
      const byte = this.byte()
      n += (byte & 0x7f) * scale
      if (byte >= 0x80) continue
      if (byte === 0 && scale > 1) this.fail('a number is longer than it needs to be')
      return n <= Number.MAX_SAFE_INTEGER ? n : this.tooLarge()
    }
    return this.tooLarge()
  }

  word(): number {
    return (this.byte() | (this.byte() << 8) | (this.byte() << 16) | (this.byte() << 24)) >>> 0
  }

  /** A copy. So neither side can change the other's bytes, and a small value does not keep a large frame in memory. */
  bytes(): Uint8Array {
    return new Uint8Array(this.view()) // Do not use `slice`: for a Buffer it gives a view.
  }

  key(): Key {
    const view = this.view()
    return view.length === 0 ? key('') : keyOfBytes(view)
  }

  /** `value`, if all bytes were read and valid. */
  done<A>(value: A): either.Either<BadBytes, A> {
    if (this.has(1)) this.fail(`${this.remaining} bytes too many`)
    return this.fault === null ? either.right(value) : either.left(this.fault)
  }

  /** Passes bytes or a key without making an object, and gives their length. */
  passBytes(): number {
    const length = this.number()
    if (!this.has(length)) {
      this.fail(`${length} bytes are announced, ${this.remaining} are left`)
      return 0
    }
    this.at += length
    return length
  }

  protected view(): Uint8Array {
    const length = this.passBytes()
    return this.source.subarray(this.at - length, this.at)
  }

  private tooLarge(): number {
    this.fail('a number is larger than 2^53 - 1')
    return 0
  }
}

const isListOfBytes = (value: unknown): boolean => Array.isArray(value) && value.every((n: unknown) => n === (Number(n) & 255))
