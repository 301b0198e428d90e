import { readFileSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import { conditionTags } from '../../src/raft/conditions.js'

it('each condition has a section with its remedy, and a link to that section', () => {
  const page = readFileSync('docs/troubleshooting.md', 'utf8')
  const withRemedy = page.split(/^#+ /m).filter((section) => /^\*\*Remedy:\*\* \S/m.test(section))
  expect(withRemedy.map((section) => section.split('\n')[0]).sort()).toEqual(conditionTags.toSorted())
  expect(conditionTags.filter((tag) => !page.includes(`[${tag}](#${tag.toLowerCase()})`))).toEqual([])
})
