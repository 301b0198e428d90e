import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'

it.each(['test/quick.txt', 'test/computing.txt'])('every file of %s exists, since jest would skip a missing one without a word', (list) => {
  const listed = readFileSync(list, 'utf8').trim().split(/\s+/)
  expect(listed.filter((path) => !existsSync(path))).toEqual([])
})

const quick = readFileSync('test/quick.txt', 'utf8').trim().split(/\s+/)

it.each([
  'test/raft/rules/section-5.3.test.ts',
  'marbles/scenarios.test.ts',
  'test/lab/lab.test.ts',
  'test/store/dispatch/dispatch.test.ts',
  'test/store/serve/pages.test.ts',
  'test/kv/server/kvServer.test.ts',
  'test/project/mainPaths.test.ts',
])('npm test runs %s', (path) => {
  expect(quick).toContain(path)
})

it('npm test has at most 80 files, because each loads its modules anew', () => {
  expect(quick.length).toBeLessThanOrEqual(80)
})
