import type { Bits } from './bits.js'

/**
 * The configurations that a search has visited: the number of a state, and the set of done operations. The set is
 * exact: it compares entries with the same hash. It uses open addressing over one array, because millions of strings or
 * objects would cost several times as much.
 */
export class Seen {
  size = 0
  /** The start of each in `memory`, plus 1; 0 for a free slot. At most half of the slots are taken. */
  private slots = new Int32Array(1 << 8)
  private memory = new Int32Array(1 << 10)
  private used = 0

  /** Adds a configuration; false if it was there already. */
  add(state: number, done: Bits, pendingDone: Bits): boolean {
    const start = this.used
    this.reserve(1 + done.width + pendingDone.width)
    this.memory[start] = state
    const end = pendingDone.write(this.memory, done.write(this.memory, start + 1))
    const slot = this.slotOf(start, end)
    if (this.slots[slot] !== 0) return false
    this.slots[slot] = start + 1
    this.used = end
    if (++this.size * 2 > this.slots.length) this.rehash(end)
    return true
  }

  /**
   * The slot of the configuration from `start` to `end`, or the free slot for it. A configuration contains its own
   * length.
   */
  private slotOf(start: number, end: number): number {
    let hash = 0x9e37_79b9
    for (let i = start; i < end; i++) hash = mix(hash ^ this.memory[i]!)
    const mask = this.slots.length - 1
    let slot = hash & mask
    while (this.slots[slot] !== 0 && !this.isSame(this.slots[slot]! - 1, start, end)) slot = (slot + 1) & mask
    return slot
  }

  private isSame(other: number, start: number, end: number): boolean {
    for (let i = start; i < end; i++, other++) if (this.memory[other] !== this.memory[i]) return false
    return true
  }

  private reserve(width: number): void {
    if (this.used + width <= this.memory.length) return
    const larger = new Int32Array(2 * this.memory.length + width)
    larger.set(this.memory)
    this.memory = larger
  }

  private rehash(end: number): void {
    const starts = this.slots.filter((slot) => slot !== 0).sort()
    this.slots = new Int32Array(2 * this.slots.length)
    starts.forEach((start, i) => {
      this.slots[this.slotOf(start - 1, (starts[i + 1] ?? end + 1) - 1)] = start
    })
  }
}

/** Half of a MurmurHash3 round. */
const mix = (n: number): number => {
  n = Math.imul(n ^ (n >>> 16), 0x85eb_ca6b)
  return Math.imul(n ^ (n >>> 13), 0xc2b2_ae35) ^ (n >>> 16)
}
