import { print } from '../marbleText.js'
import type { Row } from './file.js'
import { type Moments, valueRow } from './row.js'

/** A sign, a value as it was printed when it came, or the error that ended a stream. */
export type Marble = string | { readonly printed: string } | { readonly error: unknown }

/** The marbles of a row, in the order of their times. */
export type Marbles = ReadonlyArray<{ readonly at: number; readonly marble: Marble }>

/** A value as one line of visible characters. */
const printed = (value: unknown): string =>
  print(value).replace(
    /(?! )[\p{Cc}\p{Z}\u200B-\u200F\u202A-\u202E\uFEFF]/gu,
    (hidden) => `\\u${hidden.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

export const marbleOf = (value: unknown): Marble => ({ printed: printed(value) })

/** Letters for values that have none. `L`, `N`, `S` and `U` are signs of Raft's rows. */
const spare = Array.from('ABCDEFGHIJKMOPQRTVWXYZabdeghijklmnqrsuvwyz')

/** The character of a value that needs no letter: a string of one character, or a number from 0 to 9. */
const ownSign = (printed: string): string | undefined => /^\d$|(?<=^").(?="$)|(?<=^"\\)["\\](?="$)/.exec(printed)?.[0]

/** The values that letters stand for: those of a test, those of the rows `value`, and new ones for all other values. */
export class Legend {
  private readonly given: ReadonlyMap<string, string>
  private readonly added = new Map<string, string>()
  private readonly taken: Set<string>

  constructor(values: Readonly<Record<string, unknown>> = {}, rows: ReadonlyArray<Row> = []) {
    const written = rows.filter(({ name }) => valueRow.test(name)).map(({ name, text }) => [name.at(-1)!, text] as const)
    this.given = new Map([...Object.entries(values).map(([letter, value]) => [letter, printed(value)] as const), ...written])
    this.taken = new Set([...this.given.keys(), ...rows.flatMap(({ text }) => (text.includes('-') ? Array.from(text) : []))])
  }

  /** The signs of each column. Several letters may stand for one value, so the expected one is preferred. */
  signsOf(marbles: Marbles, columnMs = 1, expected: Moments = new Map()): Moments {
    const moments = new Map<number, string>()
    for (const { at, marble } of marbles) {
      const column = at - (at % columnMs)
      const before = moments.get(column) ?? ''
      moments.set(column, before + this.signOf(marble, expected.get(column)?.[before.length]))
    }
    return moments
  }

  /** The value of a letter, as text. */
  meaningOf(letter: string): string | undefined {
    return this.given.get(letter) ?? this.added.get(letter)
  }

  /** Rows for the letters that were added. */
  get rows(): ReadonlyArray<Row> {
    return [...this.added].map(([letter, text]) => ({ name: `value ${letter}`, text, line: 0 }))
  }

  private signOf(marble: Marble, expected: string | undefined): string {
    if (typeof marble === 'string') return marble
    if ('error' in marble) return '#'
    const letters = lettersOf(this.given, marble.printed)
    const own = ownSign(marble.printed)
    const isString = marble.printed.startsWith('"')
    const unnamed = isString ? [own ?? '?'] : ['?']
    if (expected !== undefined && (letters.length > 0 ? letters : unnamed).includes(expected)) return expected
    return letters[0] ?? this.signWithoutLetter(marble.printed)
  }

  private signWithoutLetter(printed: string): string {
    const own = ownSign(printed) ?? ''
    if (/\w/.test(own) && this.meaningOf(own) === undefined) {
      this.taken.add(own)
      return own
    }
    const letter = lettersOf(this.added, printed)[0] ?? spare.find((free) => !this.taken.has(free))
    if (letter === undefined) return '?'
    this.taken.add(letter)
    this.added.set(letter, printed)
    return letter
  }
}

const lettersOf = (meanings: ReadonlyMap<string, string>, printed: string): ReadonlyArray<string> =>
  [...meanings.keys()].filter((letter) => meanings.get(letter) === printed)
