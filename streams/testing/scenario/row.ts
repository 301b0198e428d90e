import { errorIn, inRow } from './mistake.js'

/*
 * Rows of marbles as text. One character is one column: a millisecond, or the time of the row `column`. ` 990ms ` is a
 * longer time. The row `time` of a scenario says where each moment stands, so all rows stay aligned.
 */

/** The signs of a row by the start of their column. Several signs in one column are in the order in which they came. */
export type Moments = ReadonlyMap<number, string>

/** A part of the row `time`: this many milliseconds, in columns or all in one word. */
interface Part {
  readonly fromMs: number
  readonly ms: number
  readonly isWord: boolean
}

/** The columns of a scenario. */
export interface Ruler {
  readonly parts: ReadonlyArray<Part>
  readonly lengthMs: number
  readonly columnMs: number
}

type Rows = ReadonlyArray<{ readonly name: string; readonly text: string }>

/** The name of a row that gives a letter its value: `value A`. */
export const valueRow = /^value (\S)$/

const word = /( \d+m?s )/
const lengthOfWord = (text: string): number => Number.parseInt(text, 10) * (text.endsWith('ms ') ? 1 : 1_000)

/** The time that one character of these rows stands for. */
export const columnIn = (rows: Rows): number => {
  const text = rows.find(({ name, text }) => name === 'column' && !text.includes('-'))?.text ?? '1ms'
  if (!/^[1-9]\d*m?s$/.test(text)) throw errorIn({ name: 'column' }, `column ${text}: write it as 50ms`)
  return lengthOfWord(`${text} `)
}

const inWholeColumns = (ms: number, columnMs: number): number => {
  if (ms % columnMs !== 0) throw new Error(`${ms}ms must be a multiple of the column, which is ${columnMs}ms`)
  return ms
}

/** Reads the parts of a row: words of time, and signs between them. */
const partsOf = (text: string, columnMs: number): ReadonlyArray<Part & { readonly text: string }> => {
  let fromMs = 0
  return ` ${text.trim()} `.split(word).flatMap((part) => {
    const isWord = word.test(part)
    const signs = isWord ? part : part.replaceAll(' ', '')
    const ms = isWord ? inWholeColumns(lengthOfWord(part), columnMs) : signs.length * columnMs
    const read = { fromMs, ms, isWord, text: signs }
    fromMs += ms
    return ms === 0 ? [] : [read]
  })
}

/** Reads the row `time`: its length and its words count. `40ms` alone is a length. */
export const rulerOf = (text: string, columnMs = 1): Ruler => {
  const only = /^(\d+)ms$/.exec(text.trim())
  const parts = only === null ? partsOf(text, columnMs) : [{ fromMs: 0, ms: inWholeColumns(Number(only[1]), columnMs), isWord: false }]
  return {
    parts: parts.map(({ fromMs, ms, isWord }) => ({ fromMs, ms, isWord })),
    lengthMs: parts.reduce((sum, { ms }) => sum + ms, 0),
    columnMs,
  }
}

/**
 * The first millisecond at which the row `time` has a wrong number; null if there is none. A number may be its last
 * digit.
 */
export const mislabelledAt = (text: string, columnMs: number): number | null => {
  for (const { fromMs, isWord, text: signs } of partsOf(text, columnMs)) {
    for (let i = 0; i < signs.length && !isWord; i++) {
      const number = String(fromMs + i * columnMs)
      // The end of the row may cut a number.
      if (number.startsWith(signs.slice(i, i + number.length))) i += number.length - 1
      else if (/\d/.test(signs[i]!) && signs[i] !== number.at(-1)) return Number(number)
    }
  }
  return null
}

/** The columns of some rows: those of the row `time`, or of the longest row in which time passes. */
export const rulerIn = (rows: Rows): Ruler => {
  const columnMs = columnIn(rows)
  const time = rows.find(({ name }) => name === 'time')
  const rulerOfRow = (row: Rows[number]): Ruler => inRow(row, ({ text }) => rulerOf(text, columnMs))
  if (time !== undefined) return rulerOfRow(time)
  const lasting = rows.filter(({ name, text }) => text.includes('-') && !valueRow.test(name))
  return lasting.map(rulerOfRow).reduce((a, b) => (a.lengthMs >= b.lengthMs ? a : b), rulerOf('', columnMs))
}

/** The milliseconds that a row speaks of. */
export const lengthOf = (text: string, columnMs: number): number => partsOf(text, columnMs).reduce((sum, { ms }) => sum + ms, 0)

/** The same ruler with further columns up to `lengthMs`. */
export const extended = (ruler: Ruler, lengthMs: number): Ruler =>
  lengthMs <= ruler.lengthMs
    ? ruler
    : { ...ruler, parts: [...ruler.parts, { fromMs: ruler.lengthMs, ms: lengthMs - ruler.lengthMs, isWord: false }], lengthMs }

/** Reads a row of signs. `-` is a column without one. */
export const momentsOf = (text: string, columnMs: number): Moments =>
  new Map(
    partsOf(text, columnMs).flatMap(({ fromMs, isWord, text: signs }) =>
      isWord ? [] : Array.from(signs, (sign, i) => [fromMs + i * columnMs, sign] as const).filter(([, sign]) => sign !== '-'),
    ),
  )

const habits = [
  {
    form: /\([^\s()-]+\)/,
    advice: (group: string): string =>
      `a group in parentheses would shift the columns. Write * in its place, and add the row \`where  * = ${group.slice(1, -1)}\`.`,
  },
  { form: /(?<=^| )(\d+\.\d+(ms|s|m)|\d+m)(?= |$)/, advice: (): string => 'write a time as a whole number with ms or s.' },
]

/**
 * Explains the forms of RxJS's marbles that these rows have, and that mean something else here. Any character may be a
 * value, so only a scenario that fails gets these sentences.
 */
export const habitsIn = (rows: Rows): ReadonlyArray<string> =>
  rows
    .filter(({ name }) => name !== 'operator' && name !== 'time' && !valueRow.test(name))
    .flatMap(({ name, text }) =>
      habits.flatMap(({ form, advice }) => {
        const found = form.exec(text)?.[0]
        return found === undefined ? [] : [`${found} in the row \`${name}\` is not read as in RxJS: ${advice(found)}`]
      }),
    )

/** A time in which something holds, from `^` to `!`. Without `!` it holds to the end. */
export interface Span {
  readonly fromMs: number
  readonly untilMs: number
}

/** Reads a row of times: `--^---!--^--`. */
export const spansOf = (text: string, columnMs: number): ReadonlyArray<Span> => {
  const moments = [...momentsOf(text, columnMs)]
  const wrong = moments.find(([, sign], i) => sign !== (i % 2 === 0 ? '^' : '!'))
  if (wrong !== undefined) throw new Error(`${wrong[1]} at ${wrong[0]} ms: a time begins with ^ and ends with !`)
  return moments.flatMap(([fromMs, sign], i) =>
    sign === '^' ? [{ fromMs, untilMs: moments[i + 1]?.[0] ?? Number.POSITIVE_INFINITY }] : [],
  )
}

/** Writes a row: `sign` gives one character for the signs of an instant. */
export const rowText = ({ parts, columnMs }: Ruler, moments: Moments, sign: (signs: string) => string): string =>
  parts
    .map(({ fromMs, ms, isWord }) => {
      if (!isWord) return Array.from({ length: ms / columnMs }, (_, i) => signAt(moments, fromMs + i * columnMs, sign)).join('')
      const within = [...moments].filter(([at]) => at >= fromMs && at < fromMs + ms)
      if (within.length === 0) return wait(ms)
      let text = ''
      let reached = fromMs
      for (const [at, signs] of within) {
        text += `${at > reached ? wait(at - reached) : ''}${sign(signs)}`
        reached = at + columnMs
      }
      return text + (reached < fromMs + ms ? wait(fromMs + ms - reached) : '')
    })
    .join('')
    .trim()

const signAt = (moments: Moments, ms: number, sign: (signs: string) => string): string => {
  const signs = moments.get(ms)
  return signs === undefined ? '-' : sign(signs)
}

const wait = (ms: number): string => ` ${ms}ms `

/** Writes the row `time`: a number at every fifth or tenth column, and dots between them. */
export const rulerText = ({ parts, lengthMs, columnMs }: Ruler): string => {
  const isLong = lengthMs > 60 && parts.length === 1
  const everyMs = (isLong ? 10 : 5) * columnMs
  return parts
    .map(({ fromMs, ms, isWord }) => {
      if (isWord) return wait(ms)
      const columns = ms / columnMs
      let text = ''
      while (text.length < columns) {
        const at = fromMs + text.length * columnMs
        const number = String(at)
        text += at % everyMs === 0 && text.length + number.length <= columns ? number : '.'
      }
      return text
    })
    .join('')
    .trim()
}
