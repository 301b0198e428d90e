import { expect, it } from '@jest/globals'
import { readFileSync } from 'node:fs'
import * as testing from '../../streams/testing.js'
import { allChecks } from '../../streams/testing/checkers/all.js'
import { faultNames } from '../../streams/testing/simulate/faults/index.js'
import { run } from './example.js'
import { text } from './linearizability/linearizabilityExample.js'
import { right, wrong } from './search/searchExample.js'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const page = read('docs/simulation.md')

it('the page on simulation shows test/testing/example.ts', () => {
  const shown = /```ts\n([\s\S]*?)```/.exec(page)?.[1]
  expect(shown).toBe(read('test/testing/example.ts'))
})

it('and it runs: nothing is wrong with it', () => {
  expect(run.violation).toBeNull()
  expect(run.operations).toBeGreaterThan(50)
})

it('the page names every fault and every checker', () => {
  expect(faultNames.filter((name) => !page.includes(`\`${name}\``))).toEqual([])
  const names = allChecks.map((check) => Object.entries(testing).find(([, value]) => value === check)?.[0] ?? '')
  expect(names.filter((name) => name === '' || !page.includes(`\`${name}\``))).toEqual([])
})

it('the page names every check of `Seen`, and shows how the example puts them on a cluster', () => {
  const names = ['noneStops', 'sameAnswers', 'toldTheTruth', 'watchesInOrder', 'recovers', 'linearizable'] as const
  expect(names.filter((name) => typeof testing[name] !== 'function' || !page.includes(`| \`${name}`))).toEqual([])
  const block = /## Beside the steps[\s\S]*?```ts\n([\s\S]*?)```/.exec(page)![1]!
  const shown = block.replace(/^(import .*\n)+\n/, '')
  expect(read('test/testing/checkers/checkersExample.ts').replace(/^ {2}/gm, '')).toContain(shown)
})

it('the page shows the example of a bad history, and its output', () => {
  expect(page).toContain(`\`\`\`ts\n${read('test/testing/linearizability/linearizabilityExample.ts')}\`\`\``)
  expect(page).toContain(`\`\`\`text\n${text}\n\`\`\``)
})

it('the page shows the example of a search, and the result', () => {
  expect(page).toContain(`\`\`\`ts\n${read('test/testing/search/searchExample.ts')}\`\`\``)
  const { exhausted, states, depth, counterexample } = right
  expect(counterexample).toBeNull()
  expect(exhausted).toBe(true)
  expect(page).toContain(`${states.toLocaleString('en')} states, ${depth} moves deep`)
  expect(page).toContain(`"${wrong.counterexample?.violation.invariant}"`)
})
