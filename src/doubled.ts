/** The length of a pause that begins with `min`, and doubles each time up to `max`. The first one has the `count` 1. */
export const doubled = (count: number, { min, max }: { readonly min: number; readonly max: number }): number =>
  Math.min(min * 2 ** (count - 1), max)
