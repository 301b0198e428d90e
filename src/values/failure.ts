/** An error as the log keeps it. */
export interface LoggedFailure {
  /** A line such as `RangeError: overdrawn`. */
  readonly text: string
  /** Left out if `text` gives them back exactly. */
  readonly words?: { readonly name: string; readonly message: string }
  /** The first frame of its stack. */
  readonly place?: string | undefined
  /** True if a codec has refused the command or a state, so the reducer has not thrown. */
  readonly isOfCodec?: true
  /** True if the leader's codec does not fit the stored state or this command, though another server's may. */
  readonly isOfLeader?: true
}

/** The name and the message of the error. A leader of 0.8.0 has logged only its line, which is escaped and cut. */
export const wordsOf = ({ text, words }: LoggedFailure): NonNullable<LoggedFailure['words']> => {
  if (words !== undefined) return words
  const [, name = 'Error', message = text] = /^(\w+): (.*)/.exec(text) ?? []
  return { name, message }
}
