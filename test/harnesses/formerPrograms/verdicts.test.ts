import { expect, it } from '@jest/globals'
import { changesSince, surprisesIn } from './verdicts.js'

const changes = changesSince('0.8.0', '## Unreleased\n\n- Write the\n  method.\n\n## 0.8.0\n\n- An older step.\n')

it.each([
  ['a check that passes', null, {}, []],
  ['a break with its step', 'no export', { page: 'Write the method.' }, []],
  ['a break that is not listed', 'no export', {}, ['page\nno export']],
  ['a listed check that passes', null, { page: 'Write the method.' }, [expect.stringContaining('has not failed')]],
  ['a break whose step is that of a former release', 'no export', { page: 'An older step.' }, [expect.stringContaining('lacks its step')]],
  ['a break with an empty step', 'no export', { page: '' }, [expect.stringContaining('lacks its step')]],
])('the programs of the last release: %s', (_, failure, intended, surprises) => {
  expect(surprisesIn([{ name: 'page', failure }], intended, changes)).toEqual(surprises)
})
