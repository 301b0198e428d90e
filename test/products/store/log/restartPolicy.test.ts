import { expect, it } from '@jest/globals'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { isRestartSnapshotDue } from '../../../../src/products/store/log/restartPolicy.js'
import { noSweeps } from '../../../../src/products/store/log/sweeps.js'

it.each([
  ['while no later snapshot has them', 5, 0, true],
  ['only until the next restart snapshot', 6, 0, false],
  ['only until the next snapshot of Raft', 5, 6, false],
])('indexes that a start has built make a restart snapshot due %s', (_, savedIndex, baseIndex, isDue) => {
  const replica = { appliedIndex: 7, stateBytes: 1e8, logFormat: newestLogFormat, codeIndex: 0, sweeps: noSweeps }
  const log = { base: { index: baseIndex }, bytesFrom: () => 0 } as never
  const unindexed = { index: 5, bytes: 1e8 }
  expect(isRestartSnapshotDue({ replica, log, savedIndex, unindexed, restedMs: 60_000, isClosing: false })).toBe(isDue)
})
