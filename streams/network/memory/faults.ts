/**
 * The faults of a network. Probabilities are in [0, 1]. By default there are none.
 *
 * @example
 * memoryNetwork().setFaults({ delayMs: { min: 1, max: 20 }, loss: 0.01, duplication: 0.01, reordering: 0.1 })
 */
export interface Faults {
  /**
   * The time from sending to arriving, drawn for each message. Default 0 to 0: the message arrives in the next turn of
   * the scheduler.
   */
  readonly delayMs: { readonly min: number; readonly max: number }
  /** The fraction of messages that never arrive. No server is notified. Default 0. */
  readonly loss: number
  /** The fraction of messages that arrive twice. Default 0. */
  readonly duplication: number
  /**
   * The fraction of messages that are held back by 1 ms to `max(1, delayMs.max)`, so that later ones overtake them.
   * Without this fault, order is kept between two servers. Default 0.
   */
  readonly reordering: number
}

export const noFaults: Faults = { delayMs: { min: 0, max: 0 }, loss: 0, duplication: 0, reordering: 0 }

export const areFaults = ({ loss, duplication, reordering, delayMs }: Faults): boolean =>
  loss > 0 || duplication > 0 || reordering > 0 || delayMs.max > 0

/** A copy of a message on its way. */
export interface Copy {
  readonly delayMs: number
  /** Later messages may overtake it. */
  readonly isOvertaken: boolean
  /** The link is slow, so the message is late. */
  readonly isSlowed: boolean
}

/**
 * Decides what happens to each message. The same seed gives the same results. Random numbers are drawn only for faults
 * with a probability above 0.
 */
export class Fates {
  constructor(private readonly random: () => number) {}

  /** The copies of a message that arrive: none if it is lost, two if it is doubled. */
  copies(faults: Faults, slowMs: Faults['delayMs'] | null): ReadonlyArray<Copy> {
    if (this.happens(faults.loss)) return []
    const isDoubled = this.happens(faults.duplication)
    const copy = this.copy(faults, slowMs)
    return isDoubled ? [copy, this.copy(faults, slowMs)] : [copy]
  }

  private copy({ delayMs, reordering }: Faults, slowMs: Faults['delayMs'] | null): Copy {
    const isOvertaken = this.happens(reordering)
    const slow = slowMs === null ? 0 : this.draw(slowMs)
    const delay = slow + this.draw(delayMs)
    const heldBack = isOvertaken ? this.draw({ min: 1, max: Math.max(1, delayMs.max) }) : 0
    return { delayMs: delay + heldBack, isOvertaken, isSlowed: slow > 0 }
  }

  private happens(probability: number): boolean {
    return probability > 0 && this.random() < probability
  }

  private draw({ min, max }: Faults['delayMs']): number {
    return min === max ? min : min + Math.floor(this.random() * (max - min + 1))
  }
}
