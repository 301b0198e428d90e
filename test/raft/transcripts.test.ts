import { describe, expect, it } from '@jest/globals'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { transcript } from '../../streams/testing/transcript.js'

const folder = fileURLToPath(new URL('./transcripts', import.meta.url))
const files = readdirSync(folder).filter((name) => name.endsWith('.txt'))

describe('the transcripts on disk match the present results', () => {
  it.each(files)('%s', (name) => {
    const path = join(folder, name)
    const played = transcript(readFileSync(path, 'utf8'))
    if (process.env['GOLDEN'] === 'write') writeFileSync(path, played)
    // A difference is either a mistake or an intended change. `GOLDEN=write npm run jest --
    // test/raft/transcripts.test.ts` accepts it.
    expect(played).toBe(readFileSync(path, 'utf8'))
  })
})

it('a demoted server that has kept its commit index catches up if the next leader lives', () => {
  const [untilCrash] = readFileSync(join(folder, 'section-6-demoted-leader.txt'), 'utf8').split('crash n2')
  expect(transcript(`${untilCrash}settle`)).toMatch(/n4 Follower {2}T3 vote - commit 3 log \[1 1 3\]\s*$/)
})
