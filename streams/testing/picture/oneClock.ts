import type { TraceLine } from '../trace/line.js'

/**
 * The lines of servers on different machines in one time, which begins with the first line. A recording from the middle
 * of a run (`Resumed`) says what the wall clock showed at its first line; other lines have one clock already.
 */
export const onOneClock = (lines: ReadonlyArray<TraceLine>): ReadonlyArray<TraceLine> => {
  const offsets = new Map<string, number>()
  for (const { id, at, event } of lines) if (event._tag === 'Resumed') offsets.set(id, event.wallMs - at)
  const [first] = lines
  if (first === undefined || offsets.size === 0) return lines
  const begin = first.at + (offsets.get(first.id) ?? 0)
  let last = 0
  // Clocks are compared to a millisecond, and the order of the lines is exact.
  return lines.map((line) => ({ ...line, at: (last = Math.max(last, Math.round(line.at + (offsets.get(line.id) ?? begin) - begin))) }))
}

/** A moment in a trace that is worth a look. */
export interface Moment {
  readonly at: number
  readonly text: string
}

/** The most that fit on a page. */
const maxMoments = 100

/** The elections, starts and pauses of a trace in one time. */
export const momentsOf = (lines: ReadonlyArray<TraceLine>): ReadonlyArray<Moment> =>
  lines
    .flatMap(({ id, at, event, actions, after }): ReadonlyArray<Moment> => {
      if (event._tag === 'Started') return [{ at, text: `${id} starts` }]
      if (event._tag === 'Paused') return [{ at, text: `${id} stood still for ${event.forMs} ms` }]
      if (actions.includes('BecomeLeader')) return [{ at, text: `${id} leads in term ${after.currentTerm}` }]
      return actions.includes('Timeout') || actions.includes('rxraft/PreVote') ? [{ at, text: `${id} stands for election` }] : []
    })
    .slice(-maxMoments)
