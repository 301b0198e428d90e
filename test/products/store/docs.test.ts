import { expect, it, jest } from '@jest/globals'
import { readFileSync } from 'node:fs'

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')

it('the page on the store shows examples/todos.ts', () => {
  expect(/```ts\n([\s\S]*?)```/.exec(read('docs/store.md'))?.[1]).toBe(read('examples/todos.ts'))
})

it('and it runs: a command is committed and reduced when its promise resolves', async () => {
  const log = jest.spyOn(console, 'log').mockImplementation(() => undefined)
  await import('../../../examples/todos.js')
  expect(log.mock.calls).toEqual([[[]], [['write']], [[]]])
  log.mockRestore()
})
