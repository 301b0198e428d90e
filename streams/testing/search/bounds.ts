/**
 * The bounds of the search: states beyond them are not looked at.
 *
 * @example
 * const bounds: Partial<SearchBounds> = { servers: 3, terms: 1, entries: 0, messages: 4, crashes: 1 }
 * search(bounds).states // 2427
 */
export interface SearchBounds {
  /** The number of voters, which are n1, n2 and so on. At most 5. Default 3. */
  readonly servers: number
  /** The last term with an election. Default 1. */
  readonly terms: number
  /** Commands, each proposed in a batch of its own. Default 1. */
  readonly entries: number
  /**
   * Changes of members that a leader accepts, of all leaders together. Each removes one server, whichever (§6). Default
   * 0.
   */
  readonly changes: number
  /** Messages in flight at the same time. If more are sent, any of them may be lost. Default 4. */
  readonly messages: number
  /** Crashes of all servers together. A restart follows each. Default 1. */
  readonly crashes: number
  /** Messages that arrive twice, for all servers together. Default 1. */
  readonly duplicates: number
  /** Heartbeats that come due, of all leaders together. The first AppendEntries of a term does not count. Default 0. */
  readonly heartbeats: number
  /** Different states. A search that reaches this number is not exhausted. Default 50,000,000. */
  readonly states: number
}

export const defaultBounds: SearchBounds = {
  servers: 3,
  terms: 1,
  entries: 1,
  changes: 0,
  messages: 4,
  crashes: 1,
  duplicates: 1,
  heartbeats: 0,
  states: 50_000_000,
}

/** The kinds of moves in a state. */
export const moveKinds = ['timeout', 'heartbeat', 'propose', 'change', 'flush', 'persist', 'crash', 'deliver', 'duplicate'] as const
export type MoveKind = (typeof moveKinds)[number]

/** The part of the bounds that was used so far. It belongs to a state. */
export interface Used {
  readonly crashes: number
  readonly duplicates: number
  readonly heartbeats: number
  readonly entries: number
  readonly changes: number
}

const bits = 6
const mask = (1 << bits) - 1
export const pack = ({ crashes, duplicates, heartbeats, entries, changes }: Used): number =>
  crashes | (duplicates << bits) | (heartbeats << (2 * bits)) | (entries << (3 * bits)) | (changes << (4 * bits))
export const unpack = (used: number): Used => ({
  crashes: used & mask,
  duplicates: (used >> bits) & mask,
  heartbeats: (used >> (2 * bits)) & mask,
  entries: (used >> (3 * bits)) & mask,
  changes: (used >> (4 * bits)) & mask,
})

/** The same, less one duplicate; null if there is none. */
export const withoutDuplicate = (used: number): number | null => (unpack(used).duplicates === 0 ? null : used - (1 << bits))

/** Throws an `Error` that names a bound out of its range. */
export const checkBounds = (bounds: SearchBounds): void => {
  for (const [name, value] of Object.entries(bounds)) {
    const most = name === 'states' ? 2 ** 32 - 1 : name === 'servers' ? 5 : mask
    const least = name === 'servers' || name === 'states' ? 1 : 0
    if (!Number.isInteger(value) || value < least || value > most)
      throw new Error(`the bound ${name} is ${value}: it must be a whole number from ${least} to ${most}`)
  }
}
