import { expect, it } from '@jest/globals'
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'

it.each([
  ['reminder.ts', /^Remember the tea\n$/, /^$/],
  ['outbox.ts', /^Welcome, Ann\n$/, /^.* failed: The connection was reset.\n$/],
  ['steps.ts', /^charge (.+)\nship (?!\1)(.+)\nrefund (?!\2).+\n$/, /^$/],
  ['online.ts', /^Online: nobody\nOnline: ann\nOnline: nobody\n$/, /^$/],
  ['machine.mjs', /^open\nclosed\nlocked\n$/, /^$/],
])(
  'the recipe %s is named on its page, and runs',
  async (name, printed, warned) => {
    const path = `examples/due/${name}`
    expect(readFileSync('docs/recipes.md', 'utf8')).toContain(`\`${path}\``)
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [path], { timeout: 50_000 })
    expect(stdout).toMatch(printed)
    expect(stderr).toMatch(warned)
  },
  60_000,
)
