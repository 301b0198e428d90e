import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import * as testing from '../../streams/testing.js'
import { allChecks } from '../../streams/testing/checkers/all.js'
import { faultNames } from '../../streams/testing/simulate/faults/index.js'
import { apiEntries } from '../docs/api.js'
import { run } from './example.js'
import { text } from './linearizability/linearizabilityExample.js'
import { right, wrong } from './search/searchExample.js'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const descriptions = new Map(apiEntries().map(({ name, description }) => [name, description]))

it('the page on testing shows test/testing/example.ts', () => {
  expect(read('docs/testing.md')).toContain(`\`\`\`ts\n${read('test/testing/example.ts')}\`\`\``)
})

it('and it runs: nothing is wrong with it', () => {
  expect(run.violation).toBeNull()
  expect(run.operations).toBeGreaterThan(50)
})

it('the reference explains every fault', () => {
  expect(faultNames.filter((name) => !descriptions.get('FaultName')!.includes(`\`${name}\``))).toEqual([])
})

it('every checker is exported, and the reference describes it', () => {
  const ofSteps = allChecks.map((check) => Object.entries(testing).find(([, value]) => value === check)?.[0] ?? '')
  const ofSeen = ['noneStops', 'sameAnswers', 'toldTheTruth', 'watchesInOrder', 'recovers', 'linearizable']
  expect([...ofSteps, ...ofSeen].filter((name) => !(name in testing) || !descriptions.get(name))).toEqual([])
})

it('a bad history is shown by its smallest part', () => {
  expect(text.split('\n')).toEqual([
    'Not linearizable: of the 4 operations of "x", these 3 allow no order.',
    '  client a  [10, 20]  ├─┤          put "1"',
    '  client b  [30, 40]      ├─┤      put "2"',
    '  client d  [50, 60]          ├─┤  get → "1"',
  ])
})

it('a small search is exhaustive, and finds a server that forgets its vote', () => {
  expect(right).toMatchObject({ exhausted: true, states: 2_427, depth: 18, counterexample: null })
  expect(wrong.counterexample?.violation.invariant).toBe('nothing is promised before it is on disk (Figure 2)')
})
