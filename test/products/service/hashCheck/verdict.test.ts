import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import {
  beginCheck,
  type CheckHashes,
  type HashCheck,
  isOutvoted,
  withReport,
} from '../../../../src/products/service/hashCheck/hashCheck.js'
import { type HashStatus, verdict } from '../../../../src/products/service/hashCheck/verdict.js'

const standings: Readonly<Record<string, HashStatus>> = { '.': 'Sound', d: 'Differing', O: 'Outvoted' }

/** A letter for each of the replicas 0, 1, 2 and so on: its hash, or `-` for none. */
const judged = (voters: ReadonlyArray<string>, hashes: string, before = '.'.repeat(hashes.length)): string => {
  const replicas = hashes.split('').map((hash, i) => ({
    id: `${i}`,
    hash: hash === '-' ? null : hash.charCodeAt(0),
    standing: standings[before[i]!]!,
  }))
  const sets = voters.map((set) => set.split(''))
  return verdict(sets, replicas)
    .map(({ standing }) => Object.keys(standings).find((letter) => standings[letter] === standing))
    .join('')
}

it.each([
  { what: 'equal hashes', voters: ['012'], hashes: 'aaa', after: '...' },
  { what: 'one hash, and two abstentions', voters: ['012'], hashes: 'a--', after: '...' },
  { what: 'one against two', voters: ['012'], hashes: 'aab', after: '..O' },
  { what: 'one against one, and an abstention', voters: ['012'], hashes: 'a-b', after: 'd.d' },
  { what: 'three different hashes', voters: ['012'], hashes: 'abc', after: 'ddd' },
  { what: 'two voters', voters: ['01'], hashes: 'ab', after: 'dd' },
  { what: 'two against two', voters: ['0123'], hashes: 'aabb', after: 'dddd' },
  { what: 'learners against a single voter', voters: ['0'], hashes: 'abb', after: '.OO' },
  { what: 'a learner between two voters', voters: ['01'], hashes: 'abb', after: 'ddd' },
  { what: 'a majority of only the old voters', voters: ['012', '234'], hashes: 'aabbb', after: 'ddddd' },
  { what: 'a majority of the old and the new voters', voters: ['012', '234'], hashes: 'aabaa', after: '..O..' },
  { what: 'an outvoted replica that agrees again', voters: ['012'], hashes: 'a-a', before: '..O', after: '...' },
  { what: 'an outvoted replica that abstains', voters: ['012'], hashes: 'aa-', before: '..O', after: '..O' },
  { what: 'an outvoted replica that reports first', voters: ['012'], hashes: 'a-b', before: '..O', after: '..O' },
])('$what: $hashes is $after', ({ voters, hashes, before, after }) => expect(judged(voters, hashes, before)).toBe(after))

const ids = ['n1', 'n2', 'n3', 'n4', 'n5']
const checkOf = (incarnation: string | null = null): CheckHashes => ({
  _tag: 'CheckHashes',
  voters: [ids],
  members: ids.map((id) => ({ id, incarnation })),
})
const reported = (check: HashCheck, server: string, hash: number | null, index = check.index): HashCheck =>
  withReport(check, { _tag: 'ReportHash', index, server, hash })!

it('no order of checks and reports outvotes a majority', async () => {
  const aStep = fc.option(fc.tuple(fc.constantFrom(...ids), fc.constantFrom(null, 1, 2)), { freq: 8 })
  await fc.assert(
    fc.property(fc.array(aStep, { minLength: 40, maxLength: 80 }), (steps) => {
      let check = beginCheck(null, 0, checkOf())
      for (const step of steps) {
        check = step === null ? beginCheck(check, check.index + 1, checkOf()) : reported(check, ...step)
        expect(check.replicas.filter(({ standing }) => standing === 'Outvoted').length).toBeLessThan(3)
      }
    }),
  )
})

it('a late report changes nothing, and another data directory begins with a sound standing', () => {
  const check = ids.reduce((last, id) => reported(last, id, id === 'n5' ? 2 : 1), beginCheck(null, 7, checkOf('old')))
  expect(reported(check, 'n5', 1, 6)).toBe(check)
  expect(isOutvoted(check, { id: 'n5', incarnation: 'old' })).toBe(true)
  expect(isOutvoted(check, { id: 'n5', incarnation: 'new' })).toBe(false)
  expect(isOutvoted(beginCheck(check, 20, checkOf('old')), { id: 'n5', incarnation: null })).toBe(true)
  expect(isOutvoted(beginCheck(check, 20, checkOf('new')), { id: 'n5', incarnation: null })).toBe(false)
})
