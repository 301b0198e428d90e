import { expect, it, jest } from '@jest/globals'
import { readFileSync } from 'node:fs'
import { behaviours } from '../../../cli/lab/behaviours.js'
import { labSpec } from '../../../cli/specs/lab.js'
import * as traps from './traps.js'

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')
const page = read('docs/lab/README.md') + read('docs/inside/lab.md')

it('the page shows examples/lab.ts', () => {
  expect(/```ts\n([\s\S]*?)```/.exec(page)?.[1]).toBe(read('examples/lab.ts'))
})

it('and it does what its comments say', async () => {
  const log = jest.spyOn(console, 'log').mockImplementation(() => undefined)
  await import('../../../examples/lab.js')
  const printed = log.mock.calls
  log.mockRestore()
  const hello = expect.objectContaining({ commandValid: true, command: 'hello', commandIndex: 1 })
  expect(printed[0]).toEqual([{ index: 1, term: expect.any(Number), isLeader: true }])
  expect(printed.slice(1).sort()).toEqual([0, 1, 2].map((me) => [me, hello]))
})

it('the page names every behaviour and every trap', () => {
  const missing = behaviours.filter(({ name }) => !page.split('\n').some((line) => line.startsWith('| `') && line.includes(`\`${name}\``)))
  expect(missing.map(({ name }) => name)).toEqual([])
  expect(Object.keys(traps).filter((trap) => !page.includes(`\`${trap}\``))).toEqual([])
})

it('every file it names is there', () => {
  const files = [...page.matchAll(/`((?:src|streams|cli|test|marbles)\/[\w./-]+\.ts)`/g)].map(([, path]) => path!)
  expect(files.length).toBeGreaterThan(10)
  for (const path of files) expect(() => read(path)).not.toThrow()
})

it('every flag of the command is on the page', () => {
  const flags = labSpec.options.map(([flag]) => flag.split(' ')[0]!)
  expect(flags.filter((flag) => !page.includes(flag))).toEqual([])
})
