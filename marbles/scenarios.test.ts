import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from '@jest/globals'
import { playFiles } from './files.js'
import { documents } from './page.js'

/* Every scenario is a test. `GOLDEN=write npm run harness -- marbles` accepts what happened: review it like code. */

const folder = dirname(fileURLToPath(import.meta.url))
const files = playFiles(folder)

describe.each(files)('$name.marbles', ({ played }) => {
  it.each(played.map((one) => ({ ...one, title: one.scenario.title })))('$title', ({ difference }) => {
    expect(difference).toBeNull()
  })
})

describe('docs/raft-in-marbles.md', () => {
  const docs = join(folder, '../docs')

  it('and its pictures are those of the scenarios: `npm run harness -- marbles draw` makes them anew', () => {
    const made = documents(files)
    expect([...made].filter(([path, text]) => readFileSync(join(docs, path), 'utf8') !== text).map(([path]) => path)).toEqual([])
    expect(readdirSync(join(docs, 'marbles')).filter((name) => !made.has(`marbles/${name}`))).toEqual([])
  })
})
