import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import { conditionTags, meanings, ranks } from '../../src/raft/conditions.js'

it('the manual shows the table of conditions that the code has', () => {
  const rows = readFileSync('docs/conditions.md', 'utf8').matchAll(/^\| `(\w+)` \| (yes|no) \| (yes|no) \| (yes|no) \| (\w+) \|/gm)
  const shown = Array.from(rows, ([, tag, isReady, reduces, stores, rank]) => [
    tag,
    { isReady: isReady === 'yes', reduces: reduces === 'yes', stores: stores === 'yes', rank: ranks[rank as keyof typeof ranks] },
  ])
  expect(shown).toEqual(Object.entries(meanings))
})

it('each condition has a section with its remedy, and a link to that section', () => {
  const page = readFileSync('docs/conditions.md', 'utf8')
  const withRemedy = page.split(/^#+ /m).filter((section) => /^\*\*Remedy:\*\* \S/m.test(section))
  expect(withRemedy.map((section) => section.split('\n')[0]).sort()).toEqual(conditionTags.toSorted())
  expect(conditionTags.filter((tag) => !page.includes(`[${tag}](#${tag.toLowerCase()})`))).toEqual([])
})
