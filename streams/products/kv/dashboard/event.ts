/** `Good`: the cluster can serve; `Bad`: an operator should look. */
export type Severity = 'Plain' | 'Good' | 'Bad'

/** An event of a server, for people. */
export interface Happened {
  readonly _tag: 'Happened'
  /** Milliseconds since the Unix epoch. */
  readonly at: number
  readonly server: string
  readonly severity: Severity
  readonly text: string
}

/** An event as a line. If the same event follows at once, it is counted, not repeated. */
export interface Note extends Omit<Happened, '_tag' | 'severity'> {
  /** The severity, under its name in `GET /v1/dashboard`. */
  readonly mood: Severity
  readonly times: number
}

/** Adds an event to a draft of the notes. Beyond `most`, the oldest note goes. */
export const note = (
  notes: { -readonly [Field in keyof Note]: Note[Field] }[],
  { _tag, severity, ...happened }: Happened,
  most: number,
): void => {
  const last = notes.at(-1)
  if (last?.server === happened.server && last.text === happened.text) {
    last.at = happened.at
    last.times++
    return
  }
  notes.push({ ...happened, mood: severity, times: 1 })
  if (notes.length > most) notes.shift()
}
