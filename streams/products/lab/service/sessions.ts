import * as t from 'io-ts'

/** Names a write of a clerk. It comes again if its answer was lost. */
export const Stamp = t.readonly(t.type({ clerk: t.number, serial: t.number }))
export interface Stamp extends t.TypeOf<typeof Stamp> {}

/** The memory of clients: the number of the last write of each clerk, in the order of these writes. */
export type Sessions = ReadonlyMap<number, number>

/** The most clerks that are remembered. Beyond it, the one that has been silent for the longest is forgotten. */
const maxSessions = 10_000

export const wasDone = (sessions: Sessions, { clerk, serial }: Stamp): boolean => serial <= (sessions.get(clerk) ?? 0)

export const remember = (sessions: Sessions, { clerk, serial }: Stamp): Sessions => {
  const next = new Map(sessions)
  next.delete(clerk)
  next.set(clerk, serial)
  if (next.size > maxSessions) next.delete(next.keys().next().value!)
  return next
}
