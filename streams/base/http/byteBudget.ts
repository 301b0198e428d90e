/** Gives the bytes back; a second call does nothing. */
export type Release = () => void

/** Counts the bytes that are in memory, up to a bound. */
export interface ByteBudget {
  /** The bytes in memory now. */
  readonly bytes: number
  /**
   * Null if the bytes do not fit. They always fit if nothing else was taken; otherwise a long answer could never be
   * sent.
   */
  take(bytes: number): Release | null
  /** Counts bytes that must be sent whatever the bound is, such as short answers. */
  add(bytes: number): Release
}

export const byteBudget = (maxBytes: number): ByteBudget => {
  let held = 0
  /**
   * The number of holders that have taken bytes. Added bytes do not count here, because they must not keep the first
   * taker out.
   */
  let takers = 0
  const hold = (bytes: number, taker: 0 | 1): Release => {
    let isHeld = true
    held += bytes
    takers += taker
    return () => {
      if (!isHeld) return
      isHeld = false
      held -= bytes
      takers -= taker
    }
  }
  return {
    get bytes() {
      return held
    },
    take: (bytes) => (takers > 0 && held + bytes > maxBytes ? null : hold(bytes, 1)),
    add: (bytes) => hold(bytes, 0),
  }
}
