/**
 * The known states, as hashes of 63 bits (the 64th says that a slot is taken). It uses open addressing in two typed
 * arrays, eight bytes a slot, which grow with the set. Two of n states share a hash, so that one of them is missed,
 * with a probability of about n²/2⁶⁴: 5 in a million for 10⁷ states.
 */
export class StateSet {
  size = 0
  private low = new Uint32Array(1 << 12)
  private high = new Uint32Array(1 << 12)
  /** The two halves of the last hash. */
  private a = 0
  private b = 0

  /** Adds these numbers; true if they were not there before. */
  add(state: Int32Array): boolean {
    this.hash(state)
    if (!this.put(this.a, this.b)) return false
    if (++this.size * 3 > this.low.length * 2) this.grow()
    return true
  }

  has(state: Int32Array): boolean {
    this.hash(state)
    return this.high[this.slotOf(this.a, this.b)] !== 0
  }

  private hash(state: Int32Array): void {
    let a = 0x9747_b28c
    let b = 0x5bd1_e995
    for (let i = 0; i < state.length; i++) {
      const n = state[i]!
      a = Math.imul(a ^ n, 0xcc9e_2d51)
      a = Math.imul(a ^ (a >>> 15), 0x1b87_3593)
      b = Math.imul(b ^ n ^ (a >>> 16), 0x85eb_ca6b)
      b = (b ^ (b >>> 13)) + (a << 5)
    }
    a = Math.imul(a ^ (a >>> 16), 0x85eb_ca6b)
    a ^= a >>> 13
    b = Math.imul(b ^ (b >>> 16), 0xc2b2_ae35)
    b ^= b >>> 16
    this.a = a >>> 0
    // A slot with a zero here is free.
    this.b = (b | 1) >>> 0
  }

  /** The slot of this hash, or the free slot for it. */
  private slotOf(a: number, b: number): number {
    const { low, high } = this
    const mask = low.length - 1
    let slot = a & mask
    while (high[slot] !== 0 && (low[slot] !== a || high[slot] !== b)) slot = (slot + 1) & mask
    return slot
  }

  private put(a: number, b: number): boolean {
    const { low, high } = this
    const slot = this.slotOf(a, b)
    if (high[slot] !== 0) return false
    low[slot] = a
    high[slot] = b
    return true
  }

  private grow(): void {
    const { low, high } = this
    this.low = new Uint32Array(2 * low.length)
    this.high = new Uint32Array(2 * high.length)
    for (let i = 0; i < low.length; i++) if (high[i] !== 0) this.put(low[i]!, high[i]!)
  }
}
