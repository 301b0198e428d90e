import { readFileSync } from 'node:fs'
import { describe, expect, it } from '@jest/globals'
import { checkSeed, inCluster, inPureStore } from './oracle/oracle.js'
import { differences } from './oracle/program.js'

const first = Number(process.env['SEED'] ?? 1)

describe('a random reducer ends as on plain objects and a Map', () => {
  it('in `pureStore`', () => {
    for (let seed = first; seed < first + 150; seed++) expect(checkSeed(seed, inPureStore)).toBeNull()
  })

  it('at the leader, at followers, in an optimistic run and after a conversion', () => {
    for (let seed = first; seed < first + 10; seed++) expect(checkSeed(seed, inCluster)).toBeNull()
  })

  it('except for the differences that the manual lists', () => {
    const [section] = /### Differences from plain JavaScript[^#]*/.exec(readFileSync('docs/store-reference.md', 'utf8'))!
    expect(section.match(/(?<=^- \*\*).*(?=\*\*)/gm)).toEqual(differences)
  })
})
