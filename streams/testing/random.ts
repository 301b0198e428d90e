import { InvalidOption } from '../../src/options/invalidOption.js'

/**
 * A random number generator for a test or a simulation: uniform in [0, 1). The same seed gives the same numbers on
 * every platform, because it uses only 32-bit integers and one exact division. A seed is a whole number from 0 to 2⁵³ −
 * 1. Neighbouring seeds give unrelated numbers. Do not use it for secrets.
 *
 * It is sfc32 ("small fast counter", Chris Doty-Humphrey, PractRand): its counter guarantees a period of at least 2³².
 *
 * @example
 * const random = seeded(7)
 * const network = memoryNetwork({ scheduler, random, delayMs: { min: 5, max: 10 } })
 */
export const seeded = (seed: number): (() => number) => {
  if (isNaN(seed)) throw new InvalidOption('seed', `must be a number, not ${seed}`)
  let a = seed >>> 0
  let b = (seed / 2 ** 32) >>> 0
  let c = 0
  let counter = 1
  const next = (): number => {
    const drawn = (((a + b) | 0) + counter) | 0
    counter = (counter + 1) | 0
    a = b ^ (b >>> 9)
    b = (c + (c << 3)) | 0
    c = (((c << 21) | (c >>> 11)) + drawn) | 0
    return (drawn >>> 0) / 2 ** 32
  }
  for (let i = 0; i < roundsBeforeFirst; i++) next()
  return next
}

/** After so many rounds, every bit of the seed has reached every bit of the state. The author of sfc32 uses as many. */
const roundsBeforeFirst = 12
