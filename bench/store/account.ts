/** A row of about 100 bytes as JSON. `owner` and `points` have an index, where a system has any. */
export interface Account {
  owner: string
  balance: number
  /** Counts the writes that change no index. */
  changes: number
  points: number
  note: string
}

export const owners = 50_000

/** It is so large that no transfer of a run finds too little. */
export const openingBalance = 1_000_000

export const accountOf = (id: number, ofOwners = owners): Account => ({
  owner: `owner-${id % ofOwners}`,
  balance: openingBalance,
  changes: 0,
  points: 0,
  note: 'a note that fills the row up',
})

/** What the operation `sums` answers. Each write adds 1 to `changes` or `points`, and none makes or loses money. */
export interface Sums {
  readonly money: number
  readonly writes: number
}
