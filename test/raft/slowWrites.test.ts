import { describe, expect, it } from '@jest/globals'
import { withStalledDisk } from '../../src/raft/conditions.js'
import { nodeId, writeSeq } from '../../src/raft/ids.js'
import { noSlowWrites, slowWritesCondition, stepSlowWrites } from '../../src/raft/slowWrites.js'
import type { Server } from '../../src/raft/state/server.js'
import { follower } from './servers.js'

/**
 * Each letter is a sample. `f` is a fast write, `-` waits for a write, `p` does so with a busy pool, and `.` is idle.
 */
const causesOf = (samples: string) => {
  const causes = [noSlowWrites.cause]
  let [state, written, acknowledged] = [noSlowWrites, 0, 0]
  for (const letter of samples) {
    if (letter !== '.' && written === acknowledged) written++
    if (letter === '.' || letter === 'f') acknowledged = written
    state = stepSlowWrites(state, { written: writeSeq(written), acknowledged: writeSeq(acknowledged), isPoolBusy: letter === 'p' })
    if (state.cause !== causes.at(-1)) causes.push(state.cause)
  }
  return causes.slice(1)
}

describe('slow writes', () => {
  it.each([
    ['a single long write has no condition', '-'.repeat(50), []],
    ['slow writes between fast ones have no condition', '---.ff'.repeat(20), []],
    ['four slow writes blame the disk, until fast ones follow', `${'---.'.repeat(4)}ffff`, ['SlowDisk', null]],
    ['the condition ends after 30 idle seconds', '---.'.repeat(4) + '.'.repeat(301), ['SlowDisk', null]],
    ['a pool that is busy at every second sample gets the blame', '-p-p.'.repeat(10), ['BusyThreadPool']],
    ['a pool that never becomes free gets the blame', 'p'.repeat(12), ['BusyThreadPool']],
    ['one busy sample does not clear a slow disk', `${'---.'.repeat(4)}-pp.---.`, ['SlowDisk']],
  ])('%s', (_, samples, causes) => {
    expect(causesOf(samples)).toEqual(causes)
  })
})

it.each([[[]], [[slowWritesCondition(nodeId('n1'), 'BusyThreadPool')]]])(
  'a stalled disk beside %j comes with advice about that disk',
  (others) => {
    const server = follower()
    const stalled = { ...server, writeProgress: { pending: [{ askedAt: 0 }] } } as unknown as Server
    expect(withStalledDisk(others, stalled, 60_000).at(-1)).toEqual({
      _tag: 'DiskStalled',
      message: expect.stringContaining('Check that disk'),
    })
  },
)
