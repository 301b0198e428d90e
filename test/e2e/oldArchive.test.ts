import { expect, it } from '@jest/globals'
import { runOldArchive } from '../harnesses/oldArchive/run.js'

it.each(['bucket', 'directory'] as const)(
  'replicas with the advised heap expire the oldest chain of a week in a %s',
  async (sink) => {
    const figures = await runOldArchive({ sink, objects: 80_640, expiredSegments: 100, writeEveryMs: 500, everyMs: 2_000, keepMs: 120_000 })
    expect(figures).toMatchObject({ expired: 101, wronglyKeptOrDeleted: 0 })
  },
  120_000,
)
