export const mebibytes = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`

/**
 * How much a figure has grown from the second quarter of its samples to the last one. In the first quarter, caches
 * fill and code is compiled. A log rises and falls between snapshots, so only the smallest value of a quarter counts.
 */
export const growthOf = (samples: ReadonlyArray<number>): number => {
  const quarter = Math.floor(samples.length / 4)
  return Math.min(...samples.slice(-quarter)) - Math.min(...samples.slice(quarter, 2 * quarter))
}
