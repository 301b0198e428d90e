import { type ArchiveObject, type Base, isBase, isSegment, type ListedObject, parseName } from './names.js'

/* Retention keeps the newest base before the window, and all after it. So each moment of the window stays reachable. */

/** The times that must stay reachable. An object that is later than `toMs` has its time from a wrong clock. */
export interface RetentionWindow {
  readonly fromMs: number
  readonly toMs: number
}

/**
 * The oldest base that must stay; undefined if no older one can go. `listed` is ordered by index. The search ends at
 * the first base within the window, so that a later one from a slow clock cannot expire it.
 */
export const findOldestKept = (listed: ReadonlyArray<Base>, { fromMs, toMs }: RetentionWindow): Base | undefined => {
  const bases = listed.filter(({ timeMs }) => timeMs <= toMs)
  const within = bases.findIndex(({ timeMs }) => timeMs >= fromMs)
  const kept = bases[(within < 0 ? bases.length : within) - 1]
  return kept?.index === listed[0]?.index ? undefined : kept
}

/**
 * The objects that only moments before `kept` need, including uploads that broke off. The newest comes first: then a
 * deletion that is interrupted leaves whole chains, and the oldest base makes the next run continue it. Nothing
 * expires while one of them has a change of the window, because then `kept` has its time from a slow clock.
 */
export const findExpired = (
  listing: ReadonlyArray<ListedObject>,
  kept: Base,
  { fromMs, toMs }: RetentionWindow,
): ReadonlyArray<ArchiveObject> => {
  const older = listing
    .flatMap(({ name }) => parseName(name) ?? [])
    .filter((object) => (isBase(object) ? object.index < kept.index : object.index <= kept.index))
  const hasRecentChange = older.filter(isSegment).some(({ commands, timeMs }) => commands > 0 && fromMs <= timeMs && timeMs <= toMs)
  return hasRecentChange ? [] : older.sort((a, b) => b.index - a.index)
}
