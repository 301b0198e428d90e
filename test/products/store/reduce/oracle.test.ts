import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import { checkSeed, findDifference, inCluster, inPureStore } from '../../../harnesses/reducers/oracle.js'
import { differences } from '../../../harnesses/reducers/program.js'

const first = Number(process.env['SEED'] ?? 1)

describe('a random reducer ends as on plain objects and a Map', () => {
  it('in `pureStore`', () => {
    for (let seed = first; seed < first + 150; seed++) expect(checkSeed(seed, inPureStore)).toBeNull()
  })

  it('at the leader, at followers, in an optimistic run and after a conversion', () => {
    for (let seed = first; seed < first + 10; seed++) expect(checkSeed(seed, inCluster)).toBeNull()
  })

  const twoKeys = "{ const one = shared(newRow()); for (const k of ['a', 'b']) { rows.set(k, one); rows.get(k).n += 1 } }"
  it.each([
    [
      'if a branch sets a key once more',
      "rows.set('a', x); rows.get('a').n = 9; if (x.n === 9) rows.set('a', EMPTY); rows.get('a')",
      `${twoKeys}; rows.set('a', { owner: draft.owner }); rows.get('a')`,
    ],
    [
      'if a spread of a constant is changed both ways',
      "rows.set('a', EMPTY); rows.set('b', (x = { ...EMPTY }))",
      "rows.get('b').inner.n += 1; x.inner.n += 1",
    ],
  ])('%s', (_, ...statements) => expect(findDifference([[...statements, 'return answer(seen)']], inPureStore)).toBeNull())

  it('except for the differences that the manual lists', () => {
    const [section] = /## Differences from plain JavaScript[^#]*/.exec(readFileSync('docs/tables.md', 'utf8'))!
    expect(section.match(/(?<=^- \*\*).*(?=\*\*)/gm)).toEqual(differences)
  })
})
