import { expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { temporaryDirectory } from '../../storage/support.js'
import { changedSince } from './changedSince.js'

it('finds the files that are edited or new, and not those that have only moved', () => {
  const cwd = temporaryDirectory()
  const script = `
    git init -q && for name in same moved edited; do echo $name > $name; done
    git add . && git -c user.name=a -c user.email=a@example.org commit -qm first
    git mv moved elsewhere && echo more >> edited && echo new > Bücher`
  execFileSync('sh', ['-ec', script], { cwd })
  expect(changedSince(cwd, 'HEAD')).toEqual(new Set(['edited', 'Bücher']))
})
