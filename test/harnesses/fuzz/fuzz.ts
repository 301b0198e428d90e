import { seeded } from '../../../streams/testing/random.js'
import type { Codec } from './codecs.js'
import { mangled } from './mangled.js'

/** The longest time for one input. */
const maxMs = 10

/** An input that a codec must refuse and does not, or that takes too long. */
export interface Finding {
  readonly why: string
  readonly hex: string
}

export interface Fuzzed {
  readonly inputs: number
  /** The input that took the longest time. */
  readonly slowestMs: number
  /** The first input that threw or hung, if any. */
  readonly finding: Finding | null
}

const timed = (now: () => number, run: () => unknown): number => {
  const startMs = now()
  run()
  return now() - startMs
}

/**
 * Gives `inputs` to a codec: its samples, and then mangled ones. The clock is `now`, in milliseconds. An input that is
 * slower than all before is read again: it counts only if it is slow each time, for a machine may pause.
 */
export const fuzz = async ({ samples, read }: Codec, inputs: number, seed: number, now: () => number): Promise<Fuzzed> => {
  const random = seeded(seed)
  const begins = await samples(seed)
  let slowestMs = 0
  for (let n = 1; n <= inputs; n++) {
    const bytes = n <= begins.length ? Buffer.from(begins[n - 1]!) : mangled(begins, random)
    const hex = (): string => bytes.toString('hex')
    try {
      const readOnce = (): number => timed(now, () => read(bytes))
      let ms = readOnce()
      for (let again = 0; again < 3 && ms > slowestMs; again++) ms = Math.min(ms, readOnce())
      slowestMs = Math.max(slowestMs, ms)
      if (ms > maxMs) return { inputs: n, slowestMs, finding: { why: `it takes ${Math.round(ms)} ms`, hex: hex() } }
    } catch (error) {
      return { inputs: n, slowestMs, finding: { why: String(error), hex: hex() } }
    }
  }
  return { inputs, slowestMs, finding: null }
}
