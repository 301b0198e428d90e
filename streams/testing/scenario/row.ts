/*
 * Rows of marbles as text. One character is one millisecond, and ` 990ms ` is a longer time. The row `time` of a
 * scenario says where each moment stands, so all rows stay aligned.
 */

/** The signs of a row by their millisecond. Several signs at one instant are in the order in which they came. */
export type Moments = ReadonlyMap<number, string>

/** A part of the row `time`: so many milliseconds, each in a column of its own or all in one word. */
interface Part {
  readonly fromMs: number
  readonly ms: number
  readonly isWord: boolean
}

/** The columns of a scenario. */
export interface Ruler {
  readonly parts: ReadonlyArray<Part>
  readonly lengthMs: number
}

const word = /( \d+m?s )/
const lengthOfWord = (text: string): number => Number.parseInt(text, 10) * (text.endsWith('ms ') ? 1 : 1_000)

/** Reads the parts of a row: words of time, and signs between them. */
const partsOf = (text: string): ReadonlyArray<Part & { readonly text: string }> => {
  let fromMs = 0
  return ` ${text.trim()} `.split(word).flatMap((part) => {
    const isWord = word.test(part)
    const signs = isWord ? part : part.replaceAll(' ', '')
    const ms = isWord ? lengthOfWord(part) : signs.length
    const read = { fromMs, ms, isWord, text: signs }
    fromMs += ms
    return ms === 0 ? [] : [read]
  })
}

/** Reads the row `time`: its length and its words count. `40ms` alone is a length. */
export const rulerOf = (text: string): Ruler => {
  const only = /^(\d+)ms$/.exec(text.trim())
  const parts = only === null ? partsOf(text) : [{ fromMs: 0, ms: Number(only[1]), isWord: false }]
  return { parts: parts.map(({ fromMs, ms, isWord }) => ({ fromMs, ms, isWord })), lengthMs: parts.reduce((sum, { ms }) => sum + ms, 0) }
}

/**
 * The first millisecond at which the row `time` has a wrong number; null if there is none. A number may be its last
 * digit.
 */
export const mislabelledAt = (text: string): number | null => {
  for (const { fromMs, isWord, text: signs } of partsOf(text)) {
    for (let i = 0; i < signs.length && !isWord; i++) {
      const number = String(fromMs + i)
      // The end of the row may cut a number.
      if (number.startsWith(signs.slice(i, i + number.length))) i += number.length - 1
      else if (/\d/.test(signs[i]!) && signs[i] !== number.at(-1)) return fromMs + i
    }
  }
  return null
}

/** The columns of some rows: those of the row `time`, or of the longest row in which time passes. */
export const rulerIn = (rows: ReadonlyArray<{ readonly name: string; readonly text: string }>): Ruler => {
  const time = rows.find(({ name }) => name === 'time')
  if (time !== undefined) return rulerOf(time.text)
  const lasting = rows.filter(({ text }) => text.includes('-'))
  return lasting.map(({ text }) => rulerOf(text)).reduce((a, b) => (a.lengthMs >= b.lengthMs ? a : b), rulerOf(''))
}

/** The milliseconds that a row speaks of. */
export const lengthOf = (text: string): number => partsOf(text).reduce((sum, { ms }) => sum + ms, 0)

/** The same ruler with a column for each further millisecond up to `lengthMs`. */
export const extended = (ruler: Ruler, lengthMs: number): Ruler =>
  lengthMs <= ruler.lengthMs
    ? ruler
    : { parts: [...ruler.parts, { fromMs: ruler.lengthMs, ms: lengthMs - ruler.lengthMs, isWord: false }], lengthMs }

/** Reads a row of signs. `-` is a millisecond without one. */
export const momentsOf = (text: string): Moments =>
  new Map(
    partsOf(text).flatMap(({ fromMs, isWord, text: signs }) =>
      isWord ? [] : Array.from(signs, (sign, i) => [fromMs + i, sign] as const).filter(([, sign]) => sign !== '-'),
    ),
  )

/** A time in which something holds, from `^` to `!`. Without `!` it holds to the end. */
export interface Span {
  readonly fromMs: number
  readonly untilMs: number
}

/** Reads a row of times: `--^---!--^--`. */
export const spansOf = (text: string): ReadonlyArray<Span> => {
  const moments = [...momentsOf(text)]
  const wrong = moments.find(([, sign], i) => sign !== (i % 2 === 0 ? '^' : '!'))
  if (wrong !== undefined) throw new Error(`${wrong[1]} at ${wrong[0]} ms: a time begins with ^ and ends with !`)
  return moments.flatMap(([fromMs, sign], i) =>
    sign === '^' ? [{ fromMs, untilMs: moments[i + 1]?.[0] ?? Number.POSITIVE_INFINITY }] : [],
  )
}

/** Writes a row: `sign` gives one character for the signs of an instant. */
export const rowText = ({ parts }: Ruler, moments: Moments, sign: (signs: string) => string): string =>
  parts
    .map(({ fromMs, ms, isWord }) => {
      if (!isWord) return Array.from({ length: ms }, (_, i) => signAt(moments, fromMs + i, sign)).join('')
      const within = [...moments].filter(([at]) => at >= fromMs && at < fromMs + ms)
      if (within.length === 0) return wait(ms)
      let text = ''
      let reached = fromMs
      for (const [at, signs] of within) {
        text += `${at > reached ? wait(at - reached) : ''}${sign(signs)}`
        reached = at + 1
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

/** Writes the row `time`: a number at every fifth or tenth millisecond, and dots between them. */
export const rulerText = ({ parts, lengthMs }: Ruler): string => {
  const every = lengthMs > 60 && parts.length === 1 ? 10 : 5
  return parts
    .map(({ fromMs, ms, isWord }) => {
      if (isWord) return wait(ms)
      let text = ''
      while (text.length < ms) {
        const at = fromMs + text.length
        const number = String(at)
        text += at % every === 0 && text.length + number.length <= ms ? number : '.'
      }
      return text
    })
    .join('')
    .trim()
}
