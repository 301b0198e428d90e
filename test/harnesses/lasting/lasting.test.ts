import { describe, expect, it } from '@jest/globals'
import { quickScenes } from './quick.js'
import { runScene } from './runScene.js'

describe('a cluster with faults that never end', () => {
  it.each(quickScenes.map(({ name }) => name))(
    'keeps the rules in the scene %s',
    async (name) => {
      expect(await runScene(name)).toEqual([])
    },
    60_000,
  )
})
