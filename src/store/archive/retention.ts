import { type ArchiveObject, type Base, isBase, type ListedObject, parseName } from './names.js'

/* Retention keeps the newest base before the window, and all after it. So each moment of the window stays reachable. */

/**
 * The oldest base that must stay; undefined if no older one can go. `bases` are ordered by index. The search ends at
 * the first base within the window, so that a later one from a slow clock cannot expire it.
 */
export const findOldestKept = (bases: ReadonlyArray<Base>, windowFromMs: number): Base | undefined => {
  const within = bases.findIndex(({ timeMs }) => timeMs >= windowFromMs)
  const kept = bases[(within < 0 ? bases.length : within) - 1]
  return kept?.index === bases[0]?.index ? undefined : kept
}

/**
 * The objects that only moments before `kept` need, including uploads that broke off. The newest comes first: then a
 * deletion that is interrupted leaves whole chains, and the oldest base makes the next run continue it.
 */
export const findExpired = (listing: ReadonlyArray<ListedObject>, kept: Base): ReadonlyArray<ArchiveObject> =>
  listing
    .flatMap(({ name }) => parseName(name) ?? [])
    .filter((object) => (isBase(object) ? object.index < kept.index : object.index <= kept.index))
    .sort((a, b) => b.index - a.index)
