import { utf8Length } from '../platform.js'
import type { LoggedFailure } from '../values/failure.js'
import { fromJson, stateToJson } from '../values/json.js'
import { type Lines, noLines, searchLine, withLines } from '../values/rows/lines.js'

/*
 * A scan and a store remember the outcome of each command that has an idempotency key. The table lies beside the state,
 * so no reducer, codec or reader sees it. It counts in log time: each leader adds what its monotonic clock has
 * measured, and the time between two leaders is lost. So a key may stay longer than promised, but never shorter.
 */

/** The keys that expire together. Forgetting them takes no work, however many they are. */
export interface Generation {
  readonly expiresAt: number
  /** The log time of its newest key. */
  readonly lastAt: number
  /** One line for each key: its JSON, the fingerprint of its command, and its outcome, with tabs between them. */
  readonly lines: Lines
  /** The length of the lines as UTF-8. */
  readonly bytes: number
}

export interface KeyTable {
  /** The log time of the last entry that concerns the keys. */
  readonly at: number
  readonly generations: ReadonlyArray<Generation>
}

export const noKeys: KeyTable = { at: 0, generations: [] }

/** How a command has ended. With none of these fields it was applied, and has no result. */
export interface FirstOutcome {
  readonly answer?: { readonly value?: unknown }
  readonly declined?: { readonly reason?: unknown }
  readonly threw?: LoggedFailure
}

/** What an entry does to the keys. */
export interface KeyChange {
  /** The log time. The keys that have expired by then are forgotten. */
  readonly at: number
  /** The table is full, so the generations go whose `lastAt` is up to this log time. It needs cluster version 10. */
  readonly drop?: number | undefined
  /** This key is remembered, with the outcome of its command. */
  readonly add?: readonly [key: string, fingerprint: string, expiresAt: number]
  /** The leader has bounded the answer. One before 0.10.0 has not, so the table leaves out its long answers. */
  readonly isWhole?: true
  /** This is remembered in place of a refusal that is too long. */
  readonly short?: Pick<FirstOutcome, 'declined' | 'threw'>
}

export interface KeyedOutcome extends FirstOutcome {
  readonly keys?: KeyChange | undefined
}

/** A longer reason or message is not remembered, because it may quote bad input, which would then fill the table. */
export const isShort = (json: string): boolean => utf8Length(json) <= 4_096

export const hasKeys = ({ generations }: KeyTable): boolean => generations.length > 0

export const countOf = ({ generations }: KeyTable): number => generations.reduce((sum, { lines }) => sum + lines.size, 0)

export const sizeOf = ({ generations }: KeyTable): number => generations.reduce((sum, { bytes }) => sum + bytes, 0)

/** A table without its lines, as the JSON of a snapshot has it. */
export interface Outline {
  readonly at: number
  readonly generations: ReadonlyArray<Omit<Generation, 'lines'>>
}

export const outlineOf = ({ at, generations }: KeyTable): Outline => ({
  at,
  generations: generations.map(({ expiresAt, lastAt, bytes }) => ({ expiresAt, lastAt, bytes })),
})

/** What the table knows of the first command with a key. */
export interface Remembered {
  readonly fingerprint: string
  readonly outcome: FirstOutcome
}

const headOf = (key: string): string => `${JSON.stringify(key)}\t`

export const recall = ({ generations }: KeyTable, key: string): Remembered | undefined => {
  const head = headOf(key)
  for (const { lines } of generations) {
    const line = searchLine(lines, head)
    if (line === undefined) continue
    const [, fingerprint = '', json = ''] = line.split('\t')
    return { fingerprint, outcome: fromJson(json) as FirstOutcome }
  }
  return undefined
}

/** The table at a later log time. A store's slow batch may follow a later time in the log, which then stays. */
export const expire = (table: KeyTable, at: number, drop = -Infinity): KeyTable => ({
  at: Math.max(table.at, at),
  generations: table.generations.filter(({ expiresAt, lastAt }) => expiresAt > at && lastAt > drop),
})

/** The table after a command with this outcome. */
export const tableAfter = (table: KeyTable, outcome: KeyedOutcome): KeyTable => {
  if (outcome.keys === undefined) return table
  const { at, drop, add, isWhole = false, short = outcome } = outcome.keys
  const kept = expire(table, at, drop)
  return add === undefined ? kept : remember(kept, at, add, jsonOf(short, isWhole))
}

const remember = (
  { at, generations }: KeyTable,
  lastAt: number,
  [key, fingerprint, expiresAt]: NonNullable<KeyChange['add']>,
  json: string,
): KeyTable => {
  const head = headOf(key)
  const line = `${head}${fingerprint}\t${json}\n`
  const newest = generations.at(-1)
  const { lines, bytes } = newest?.expiresAt === expiresAt ? newest : { lines: noLines, bytes: 0 }
  const grown: Generation = { expiresAt, lastAt, lines: withLines(lines, [{ head, line }]), bytes: bytes + utf8Length(line) }
  return { at, generations: [...(bytes === 0 ? generations : generations.slice(0, -1)), grown] }
}

/** A refusal is never left out, because a repeat would take it for a success. The leader shortens a long one. */
const jsonOf = ({ answer, declined, threw }: FirstOutcome, isWhole: boolean): string =>
  isWhole || answer?.value === undefined || isShort(stateToJson(answer.value)) ? stateToJson({ answer, declined, threw }) : '{}'
