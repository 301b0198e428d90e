import { existsSync } from 'node:fs'
import { expect, it } from '@jest/globals'
import { judgingCode, releaseScenes } from './release.js'
import { sceneNamed, scenes } from './scenes.js'

const ordinary = new Set(['src/products/store/table/reads.ts'])

it('each release check has all single faults, and ten commits share the pairs between them', () => {
  const checks = Array.from({ length: 10 }, (_, i) => releaseScenes(ordinary, `0000000${i}`))
  const checksWith = (name: string) => checks.filter((check) => check.includes(sceneNamed(name))).length
  expect(['store fullDisk@leader', 'scan dead@all', 'store fullDisk@leader dead@lower'].map(checksWith)).toEqual([10, 10, 1])
  expect(new Set(checks.flat()).size).toBe(scenes.length)
})

it('a release check has all pairs after a change of the code that judges servers', () => {
  expect(releaseScenes(new Set([...ordinary, 'src/raft/beside/reports.ts']), '0')).toEqual(scenes)
})

it('that code has not moved', () => {
  expect(judgingCode.filter((path) => !existsSync(path))).toEqual([])
})
