/** A figure at a time. */
export interface Sample {
  readonly ms: number
  readonly bytes: number
}

const minuteMs = 60_000

/**
 * How fast a figure grows, in bytes a minute. The figure rises and falls by itself, as memory does between garbage
 * collections and a log does between snapshots. So only the smallest value of each minute counts, and the least-squares
 * line through them. Null if there are less than two minutes.
 */
export const growthOf = (samples: ReadonlyArray<Sample>): number | null => {
  const lowest = new Map<number, number>()
  const [first] = samples
  for (const { ms, bytes } of samples) {
    const minute = Math.floor((ms - first!.ms) / minuteMs)
    lowest.set(minute, Math.min(bytes, lowest.get(minute) ?? Number.POSITIVE_INFINITY))
  }
  const points = [...lowest]
  if (points.length < 2) return null
  const mean = (values: ReadonlyArray<number>): number => values.reduce((sum, one) => sum + one, 0) / values.length
  const [meanMinute, meanBytes] = [mean(points.map(([minute]) => minute)), mean(points.map(([, bytes]) => bytes))]
  const spread = points.reduce((sum, [minute]) => sum + (minute - meanMinute) ** 2, 0)
  return points.reduce((sum, [minute, bytes]) => sum + (minute - meanMinute) * (bytes - meanBytes), 0) / spread
}

/** The most that a figure may grow in a minute. */
const maxGrowth = 1 << 20

export const mebibytes = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`

/** Why a figure with this growth has not settled; null if it has. A run that was too short proves nothing. */
export const unsettled = (growth: number | null): string | null => {
  if (growth === null) return 'was watched for less than two minutes'
  return growth > maxGrowth ? `grows by ${mebibytes(growth)} a minute` : null
}
