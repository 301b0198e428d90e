import { stateToJson } from '../values/json.js'

/** A shorter text is cheap to make again. */
const minLength = 256

/** No part is trusted until a run has compared this many characters, which takes some milliseconds. */
const exactLength = 1 << 20

/** From then on, a part is trusted when it has had the same JSON this often. */
const trustedAfter = 16

const isPowerOfTwo = (count: number): boolean => (count & (count - 1)) === 0

interface Sample {
  readonly json: string
  uses: number
}

/**
 * The JSON of the parts of sources (givenRow.ts), in one run of a reducer. Only its JSON shows that a part has changed,
 * and a loop that made it at each access would be quadratic. So a part that stays the same is compared only when its
 * uses have doubled, and at the end. If it has changed by then, the run may have read its past, and must be repeated.
 */
export class PartTexts {
  readonly #samples = new Map<unknown, Sample>()
  #comparedLength = 0

  /** Without `onMiss`, no part is trusted. */
  constructor(private readonly onMiss: (() => void) | null) {}

  jsonOf(part: unknown): string {
    const sample = this.#samples.get(part)
    if (sample !== undefined && ++sample.uses > trustedAfter && !isPowerOfTwo(sample.uses)) return sample.json
    const json = stateToJson(part)
    if (sample !== undefined && json === sample.json) return sample.json
    if (sample !== undefined && sample.uses > trustedAfter) this.onMiss?.()
    // A value that no row may have can lack a JSON.
    const length = typeof part === 'object' ? ((json as string | undefined)?.length ?? 0) : 0
    this.#comparedLength += length
    if (length >= minLength && this.#comparedLength > exactLength && this.onMiss !== null) this.#keep(part, json)
    else this.#samples.delete(part)
    return json
  }

  /** Compares the trusted parts, and forgets all. */
  check(): void {
    for (const [part, { json, uses }] of this.#samples) if (uses > trustedAfter && stateToJson(part) !== json) this.onMiss?.()
    this.#samples.clear()
  }

  #keep(part: unknown, json: string): void {
    if (this.#samples.size >= maxSamples) this.check()
    this.#samples.set(part, { json, uses: 1 })
  }
}

/** Bounds the memory of a reducer that assigns a new part in each turn of a loop. */
const maxSamples = 64
