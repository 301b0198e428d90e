import { existsSync, readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'

it('every file of npm test exists, since jest would skip a missing one without a word', () => {
  const listed = readFileSync('test/quick.txt', 'utf8').trim().split(/\s+/)
  expect(listed.filter((path) => !existsSync(path))).toEqual([])
})
