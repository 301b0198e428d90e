import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'

it.each(['test/quick.txt', 'test/computing.txt'])('every file of %s exists, since jest would skip a missing one without a word', (list) => {
  const listed = readFileSync(list, 'utf8').trim().split(/\s+/)
  expect(listed.filter((path) => !existsSync(path))).toEqual([])
})

it.each(['test/store/dispatch/dispatch.test.ts', 'test/store/serve/pages.test.ts', 'test/raft/autopilot/autopilot.test.ts'])(
  'npm test runs %s',
  (path) => {
    expect(readFileSync('test/quick.txt', 'utf8').split(/\s+/)).toContain(path)
  },
)
