import { commitOf } from '../../releases/commits.js'

/** The release whose programs `npm run harness -- former-programs` runs, unless `--from` names another. */
export const lastRelease = '0.7.0'

/** The checks of a release which fail now, each by its name, with the wrong result that the change corrects. */
type Differences = Readonly<Record<string, string>>

const differences: Readonly<Record<string, Differences>> = {
  '0.5.0': {
    'test/testing/simulateMachines.test.ts: finds a scanMachine that is not deterministic':
      'Such a reducer gave the servers different states. Only the leader reduces now, so the states are equal.',
  },
  '0.6.0': {},
  '0.7.0': {},
}

/** Takes the number of a release, or its commit. */
export const expectedDifferencesOf = (release: string): Differences =>
  Object.entries(differences).find(([number]) => commitOf(number) === commitOf(release))?.[1] ?? {}

/** A test, a compilation or a program of a release. `failure` is null if it has passed. */
export interface Verdict {
  readonly name: string
  readonly failure: string | null
}

/** A text for each failure that is not expected, and for each expected one that has not happened. */
export const surprisesIn = (verdicts: ReadonlyArray<Verdict>, expected: Differences): ReadonlyArray<string> => {
  const failed = verdicts.filter(({ failure }) => failure !== null)
  const outdated = Object.keys(expected).filter((listed) => !failed.some(({ name }) => name === listed))
  return [
    ...failed.filter(({ name }) => !Object.hasOwn(expected, name)).map(({ name, failure }) => `${name}\n${failure}`),
    ...outdated.map((name) => `${name}\nIt is listed as a difference, and has not failed.`),
  ]
}
