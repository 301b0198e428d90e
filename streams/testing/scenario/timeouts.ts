import type { VirtualScheduler } from '../../base/time/heapScheduler.js'
import type { Happening } from './happening.js'
import { errorIn } from './mistake.js'
import type { ServerSetup } from './setup.js'

/** Random numbers that give the timeouts of the scenario. Each start draws one before them, for its first message. */
export const scriptedRandom = (
  { id, timeoutsMs, timesOutAtMs }: ServerSetup,
  { min, max }: { readonly min: number; readonly max: number },
  scheduler: VirtualScheduler,
): (() => number) => {
  const cast = (ms: number): number => (ms - min + 0.5) / (max - min + 1)
  if (timesOutAtMs !== null) {
    return () => {
      const now = scheduler.now()
      const next = timesOutAtMs.find((at) => at >= now + min) ?? Number.POSITIVE_INFINITY
      return cast(Math.min(next - now, max))
    }
  }
  const wrong = timeoutsMs.find((ms) => ms < min || ms > max)
  if (wrong !== undefined)
    throw errorIn({ name: `${id} timeout` }, `${id} timeout ${wrong}ms: it must be within electionTimeoutMs=${min}…${max}`)
  let casts = 0
  return () => {
    const ms = timeoutsMs[Math.min(Math.max(casts - 1, 0), timeoutsMs.length - 1)]!
    return casts++ === 0 ? 0 : cast(ms)
  }
}

/** A server with the row `times out` does so at these times and at no others. */
export const checkTimeouts = ({ id, timesOutAtMs }: ServerSetup, happenings: ReadonlyArray<Happening>): void => {
  if (timesOutAtMs === null) return
  const actual = happenings.flatMap((h) => (h.id === id && h._tag === 'Stepped' && h.step.event._tag === 'ElectionTimedOut' ? [h.at] : []))
  const wrong = [...timesOutAtMs, ...actual].filter((at) => !timesOutAtMs.includes(at) || !actual.includes(at))
  if (wrong.length === 0) return
  const at = Math.min(...wrong)
  throw errorIn(
    { name: `${id} times out` },
    `${id} times out: ${actual.includes(at) ? 'it also does' : 'its timer cannot run out'} at ${at} ms`,
  )
}
