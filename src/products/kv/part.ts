import { type Key, key } from '../service/key.js'

/**
 * The keys that a store holds: all that begin with `prefix`, without the parts that it gave to other groups.
 *
 * A part changes hands in the logs alone. First an entry in the log of the old group gives it up: `GiveUp` if it has no
 * key, or else the switch of a division. Then the new group begins its history with it. So two groups never answer for
 * one key.
 */
export interface Shard {
  readonly prefix: Key
  readonly given: ReadonlyArray<Part>
}

/** The keys with a prefix, and the group that was given them. It may have given a part of them further. */
export interface Part {
  readonly prefix: Key
  readonly group: number
}

/** The group that begins with all keys. From there, the parts lead to every other group. */
export const rootGroup = 0

/** The way to all keys that a store knows nothing of. */
export const root: Part = { prefix: key(''), group: rootGroup }

/** The shard of a store that is not divided. */
export const allKeys: Shard = { prefix: key(''), given: [] }

export const isDivided = ({ prefix, given }: Shard): boolean => prefix !== '' || given.length > 0
