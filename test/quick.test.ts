import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'

it('every file of npm test exists, since jest would skip a missing one without a word', () => {
  const listed = readFileSync('test/quick.txt', 'utf8').trim().split(/\s+/)
  expect(listed.filter((path) => !existsSync(path))).toEqual([])
})

it.each(['test/store/dispatch/dispatch.test.ts', 'test/store/serve/pages.test.ts', 'test/raft/autopilot/autopilot.test.ts'])(
  'npm test runs %s',
  (path) => {
    expect(readFileSync('test/quick.txt', 'utf8').split(/\s+/)).toContain(path)
  },
)
