/** A compilation or a program of the last release. `failure` is null if it has passed. */
export interface Verdict {
  readonly name: string
  readonly failure: string | null
}

const inOneLine = (text: string): string => text.replace(/\s+/g, ' ')

/** The sections of a changelog above that of a release. */
export const changesSince = (release: string, changelog: string): string => changelog.split(`\n## ${release}\n`)[0]!

/** A text for each failure that is not intended, and for each intended break that does not happen or has no step. */
export const surprisesIn = (
  verdicts: ReadonlyArray<Verdict>,
  intended: Readonly<Record<string, string>>,
  changes: string,
): ReadonlyArray<string> => {
  const failed = verdicts.filter(({ failure }) => failure !== null)
  const ofBreak = ([name, step]: readonly [string, string]): ReadonlyArray<string> => {
    if (!failed.some((one) => one.name === name)) return [`${name}\nIt is listed as an intended break, and has not failed.`]
    return step !== '' && inOneLine(changes).includes(inOneLine(step)) ? [] : [`${name}\nThe changelog lacks its step: ${step}`]
  }
  return [
    ...failed.filter(({ name }) => !Object.hasOwn(intended, name)).map(({ name, failure }) => `${name}\n${failure}`),
    ...Object.entries(intended).flatMap(ofBreak),
  ]
}
