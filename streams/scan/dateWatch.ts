import { classOf } from '../../src/options/kind.js'
import type { DateWatch, Forms } from '../../src/scan/code.js'
import { mutablePartsOf } from './mutableParts.js'

/*
 * A `Date` cannot be frozen, and copies for each command would cost the whole state. So the leader keeps the time of
 * each one, and sets it back if a reader or a reducer has changed it.
 */

/** The watch for a state whose `Date`s have their right times now. */
export const watchDates = ({ state, stored }: Forms): DateWatch => new Dates(state === stored ? [] : mutablePartsOf(state))

interface Timed {
  readonly getTime: () => number
  readonly setTime: (time: number) => void
}

/** The states of one leader share it, so it may also have the `Date`s of earlier ones. */
class Dates implements DateWatch {
  readonly #dates: Timed[] = []
  readonly #times: number[] = []
  /** It is made anew when this many more parts have come. */
  #room: number
  seesAll = true

  constructor(parts: ReadonlyArray<object>) {
    this.#add(parts)
    this.#room = parts.length + 1_024
  }

  after(state: unknown, added: ReadonlyArray<object>): DateWatch {
    if ((this.#room -= added.length) < 0) return new Dates(mutablePartsOf(state))
    this.#add(added)
    return this
  }

  setBack(): boolean {
    let hasChanged = false
    for (let i = 0; i < this.#dates.length; i++)
      if (!Object.is(this.#dates[i]!.getTime(), this.#times[i])) {
        this.#dates[i]!.setTime(this.#times[i]!)
        hasChanged = true
      }
    return hasChanged
  }

  #add(parts: ReadonlyArray<object>): void {
    for (const part of parts) {
      this.seesAll &&= classOf(part) === 'Date' && part.constructor.name === 'Date'
      if (!this.seesAll) return
      this.#dates.push(part as Timed)
      this.#times.push((part as Timed).getTime())
    }
  }
}
