import { seeded } from '../random.js'

/** Whole numbers, both ends included. */
export interface NumberRange {
  readonly min: number
  readonly max: number
}

export const whole = (random: () => number, { min, max }: NumberRange): number =>
  min === max ? min : min + Math.floor(random() * (max - min + 1))

/** One of `values`, which must not be empty. */
export const oneOf = <T>(random: () => number, values: ReadonlyArray<T>): T => values[Math.floor(random() * values.length)]!

/** `count` of `values`, in random order. */
export const some = <T>(random: () => number, values: ReadonlyArray<T>, count: number): ReadonlyArray<T> => {
  const left = [...values]
  const chosen: T[] = []
  while (chosen.length < count && left.length > 0) chosen.push(...left.splice(Math.floor(random() * left.length), 1))
  return chosen
}

/** Makes seeds for other generators. So the draws of one part of a simulation change nothing in another part. */
export const seedsFrom = (seed: number): (() => number) => {
  const random = seeded(seed)
  return () => Math.floor(random() * 2 ** 32)
}
