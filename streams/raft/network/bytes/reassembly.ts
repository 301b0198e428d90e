import { joined, maxLateness, type Place } from './piece.js'

/** A parcel of which pieces are missing. */
interface Unfinished {
  readonly link: object
  readonly first: number
  readonly count: number
  readonly bodies: Map<number, Uint8Array>
  bytes: number
}

/** The most parcels that are unfinished at a time. */
export const maxUnfinished = 64
/** The memory that a piece takes beside its bytes. */
const overheadBytes = 200

/** Joins pieces, which may come in any order. It holds at most `maxBytes`, and gives up the oldest parcel first. */
export class Reassembly {
  private unfinished: Unfinished[] = []
  private bytes = 0

  constructor(private readonly maxBytes: number) {}

  get heldBytes(): number {
    return this.bytes
  }

  /** Returns the parcel that this piece completes, or null. No number of a link may come twice. */
  add(link: object, { number, index, count }: Place, body: Uint8Array): Uint8Array | null {
    const first = number - index
    for (const late of this.unfinished) if (late.link === link && late.first < first - maxLateness) this.drop(late)
    if (count === 1) return body
    let parcel = this.unfinished.find((one) => one.link === link && one.first === first && one.count === count)
    if (parcel === undefined) this.unfinished.push((parcel = { link, first, count, bodies: new Map(), bytes: 0 }))
    parcel.bodies.set(index, body)
    parcel.bytes += body.length + overheadBytes
    this.bytes += body.length + overheadBytes
    const { bodies } = parcel
    if (bodies.size === count) {
      this.drop(parcel)
      return joined(Array.from({ length: count }, (_, i) => bodies.get(i)!))
    }
    while (this.bytes > this.maxBytes || this.unfinished.length > maxUnfinished) this.drop(this.unfinished[0]!)
    return null
  }

  private drop(parcel: Unfinished): void {
    this.unfinished = this.unfinished.filter((other) => other !== parcel)
    this.bytes -= parcel.bytes
  }
}
