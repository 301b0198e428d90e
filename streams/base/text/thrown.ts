import { messageOf, unlessThrown } from '../../../src/thrown.js'
import { printable } from './printable.js'

const maxLength = 1_000

/** Describes a thrown value in one line, such as `RangeError: overdrawn`. It never throws itself. */
export const describeThrown = (thrown: unknown): string => {
  const text = unlessThrown(() => String(thrown))
  const telling = text === '[object Object]' ? unlessThrown(() => JSON.stringify(thrown)) : text
  return printable((telling ?? messageOf(thrown)).slice(0, maxLength))
}

/** The first frame of an error's stack, such as `at withdraw (ledger.js:7:11)`. */
export const placeOf = (thrown: unknown): string | undefined => {
  const stack = unlessThrown((): unknown => (thrown as Error).stack)
  return typeof stack === 'string' ? /^ +(at .*)/m.exec(stack)?.[1] : undefined
}

/** Describes a thrown value for a log, with the place that threw it. */
export const describeThrownAndPlace = (thrown: unknown): string => {
  const place = placeOf(thrown)
  return place === undefined ? describeThrown(thrown) : `${describeThrown(thrown)}, ${describeThrown(place)}`
}
