import { Broken, errorCodes } from './frame.js'
import { decodeHuffman } from './huffman.js'

/* HPACK, the compression of headers in HTTP/2 (RFC 7541). */

/** The name and the value of a header. */
export type Field = readonly [name: string, value: string]

/** The fields that everyone knows (Appendix A), as `name` or `name=value`. */
const wellKnown: ReadonlyArray<Field> = (
  ':authority :method=GET :method=POST :path=/ :path=/index.html :scheme=http :scheme=https :status=200 :status=204 ' +
  ':status=206 :status=304 :status=400 :status=404 :status=500 accept-charset accept-encoding=gzip,_deflate ' +
  'accept-language accept-ranges accept access-control-allow-origin age allow authorization cache-control ' +
  'content-disposition content-encoding content-language content-length content-location content-range content-type ' +
  'cookie date etag expect expires from host if-match if-modified-since if-none-match if-range if-unmodified-since ' +
  'last-modified link location max-forwards proxy-authenticate proxy-authorization range referer refresh retry-after ' +
  'server set-cookie strict-transport-security transfer-encoding user-agent vary via www-authenticate'
)
  .split(' ')
  .map((field) => {
    const [name, value = ''] = field.replace('_', ' ').split('=')
    return [name!, value]
  })

/** What a field counts, in a table and in a list (§4.1). */
const sizeOf = ([name, value]: Field): number => name.length + value.length + 32

/** The bytes that the fields may take that a client wants to be remembered. It is the default of HTTP/2. */
export const maxTableBytes = 4_096

/** Reads the headers of one connection. Later ones refer to earlier ones, so it must see all of them, in order. */
export class HeaderReader {
  /** The newest is the last. */
  private readonly remembered: Field[] = []
  private rememberedBytes = 0
  private tableBytes = maxTableBytes
  private bytes: Buffer = Buffer.alloc(0)
  private at = 0

  /** `maxBytes` bounds the fields together: a few bytes may stand for a long text. */
  constructor(private readonly maxBytes: number) {}

  /** Throws `Broken` for bytes that are no headers, and for headers that are too long. */
  read(block: Buffer): ReadonlyArray<Field> {
    this.bytes = block
    this.at = 0
    const fields: Field[] = []
    let left = this.maxBytes
    while (this.at < block.length) {
      const field = this.field(fields.length === 0)
      if (field === null) continue
      left -= sizeOf(field)
      if (left < 0) throw new Broken(errorCodes.enhanceYourCalm)
      fields.push(field)
    }
    return fields
  }

  /** The next field (§6); null for a change of the table's size, which must come first. */
  private field(isFirst: boolean): Field | null {
    const kind = this.bytes[this.at]!
    if (kind >= 0x80) return this.known(this.number(7))
    if (kind >= 0x40) return this.remember(this.literal(6))
    if (kind < 0x20) return this.literal(4)
    this.tableBytes = this.number(5)
    if (!isFirst || this.tableBytes > maxTableBytes) throw new Broken(errorCodes.compression)
    this.evict()
    return null
  }

  private literal(prefixBits: number): Field {
    const index = this.number(prefixBits)
    const name = index === 0 ? this.text() : this.known(index)[0]
    return [name, this.text()]
  }

  private known(index: number): Field {
    const field = index <= wellKnown.length ? wellKnown[index - 1] : this.remembered[this.remembered.length + wellKnown.length - index]
    if (field === undefined) throw new Broken(errorCodes.compression)
    return field
  }

  private remember(field: Field): Field {
    this.remembered.push(field)
    this.rememberedBytes += sizeOf(field)
    this.evict()
    return field
  }

  /** Forgets the oldest fields. One that is too long for the table empties it. */
  private evict(): void {
    while (this.rememberedBytes > this.tableBytes) this.rememberedBytes -= sizeOf(this.remembered.shift()!)
  }

  /** A number that begins in the last bits of a byte (§5.1). */
  private number(prefixBits: number): number {
    const most = (1 << prefixBits) - 1
    let value = this.next() & most
    if (value < most) return value
    for (let unit = 1; ; unit *= 128) {
      const byte = this.next()
      value += (byte & 0x7f) * unit
      // After many zeros, the unit alone would be endless.
      if (value > 2 ** 28 || unit > 2 ** 28) throw new Broken(errorCodes.compression)
      if (byte < 0x80) return value
    }
  }

  private next(): number {
    const byte = this.bytes[this.at++]
    if (byte === undefined) throw new Broken(errorCodes.compression)
    return byte
  }

  private text(): string {
    const isHuffman = (this.bytes[this.at] ?? 0) >= 0x80
    const length = this.number(7)
    const start = this.at
    this.at += length
    if (this.at > this.bytes.length) throw new Broken(errorCodes.compression)
    const text = isHuffman ? decodeHuffman(this.bytes.subarray(start, this.at)) : this.bytes.toString('latin1', start, this.at)
    if (text === null) throw new Broken(errorCodes.compression)
    return text
  }
}

/** Headers as bytes that stand alone. No field is remembered. Names and values are ASCII. */
export const headerBlock = (fields: ReadonlyArray<Field>): Buffer => Buffer.concat(fields.map(fieldBytes))

const fieldBytes = ([name, value]: Field): Buffer => {
  const index = wellKnown.findIndex((known) => known[0] === name && known[1] === value) + 1
  return index > 0 ? Buffer.of(0x80 + index) : Buffer.concat([Buffer.of(0), textBytes(name), textBytes(value)])
}

const textBytes = (text: string): Buffer => Buffer.concat([numberBytes(text.length), Buffer.from(text, 'latin1')])

/** A number with a prefix of seven bits. */
const numberBytes = (value: number): Buffer => {
  if (value < 0x7f) return Buffer.of(value)
  const bytes = [0x7f]
  let rest = value - 0x7f
  for (; rest >= 0x80; rest >>>= 7) bytes.push(0x80 + (rest & 0x7f))
  return Buffer.from([...bytes, rest])
}
