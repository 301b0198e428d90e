import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

it('the tutorial has the durable program of the README, which the check of the package runs', () => {
  const programs = [...read('README.md').matchAll(/```js\n[\s\S]*?```/g)].map(([block]) => block)
  const durable = programs.filter((program) => program.includes('openStore('))
  expect(durable).toHaveLength(1)
  expect(read('docs/tutorial.md')).toContain(durable[0])
})
