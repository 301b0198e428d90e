export interface BackoffOptions {
  readonly min: number
  readonly max: number
  /** Uniform in [0, 1). */
  readonly random: () => number
}

/**
 * How long to wait before the next attempt. The time doubles from `min` to `max`, and a random part of up to half is
 * taken off. So servers that lost each other at the same moment do not all call at the same moment.
 */
export class Backoff {
  #ceilingMs: number

  constructor(private readonly options: BackoffOptions) {
    this.#ceilingMs = options.min
  }

  nextMs(): number {
    const { max, random } = this.options
    const delayMs = Math.ceil(this.#ceilingMs * (1 - random() / 2))
    this.#ceilingMs = Math.min(max, this.#ceilingMs * 2)
    return delayMs
  }

  /** An attempt worked: the next wait begins at `min`. */
  reset(): void {
    this.#ceilingMs = this.options.min
  }

  /** The next attempts fail too until an operator changes something, so wait for the longest time. */
  exhaust(): void {
    this.#ceilingMs = this.options.max
  }
}

/** The backoff of a caller on TCP, which sometimes has a reason to call again at once. */
export class CallerBackoff extends Backoff {
  #isDue = false
  #isProbe = false

  override nextMs(): number {
    if (this.#isDue) {
      this.#isDue = false
      return 0
    }
    return super.nextMs()
  }

  /** Something has happened that may change the result, so the next attempt does not wait. */
  skip(): void {
    this.#isDue = true
  }

  /**
   * A connection was lost, so the next attempt is a probe. If the peer's process is ending, its port may drop or reset
   * that call, and refuse only the one after it.
   */
  probe(): void {
    this.#isProbe = true
  }

  /** True if the attempt that begins is a probe. */
  takeProbe(): boolean {
    const isProbe = this.#isProbe
    this.#isProbe = false
    return isProbe
  }
}
