import { expect, it } from '@jest/globals'
import { lazy } from '../../../src/lazy.js'
import type { Scenario } from './scenarios/scenario.js'

/* eslint-disable jest/no-export -- two files share these tests */

/** The tests of a scenario on the source as it is. They share the history of the first seed. */
export const findsNothing = ({ name, run }: Scenario, seeds: number): void => {
  const first = lazy(() => run(0))

  it(`${name}: no check finds anything`, async () => {
    for (let seed = 0; seed < seeds; seed++) expect({ seed, found: await (seed === 0 ? first() : run(seed)) }).toEqual({ seed, found: [] })
  }, 60_000)

  it(`${name}: the same seed gives the same history`, async () => {
    expect(await first()).toEqual(await run(0))
  }, 60_000)
}
