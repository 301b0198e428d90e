import { readFileSync } from 'node:fs'

/** A mutant that no test can notice, because the program does the same with it. */
export interface Harmless {
  readonly files: ReadonlyArray<string>
  readonly change: string
  readonly why: string
}

/** The survivors that are known to make no difference. Run in the root of the repository. */
export const harmless = (): ReadonlyArray<Harmless> =>
  JSON.parse(readFileSync('test/harnesses/mutationScore/harmless.json', 'utf8')) as Harmless[]
