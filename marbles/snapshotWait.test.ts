import { expect, it } from '@jest/globals'
import { logIndex } from '../src/raft/ids.js'
import type { Server } from '../src/raft/state/server.js'
import { VirtualScheduler } from '../streams/base/time/heapScheduler.js'
import { SnapshotWait } from '../streams/sinks/snapshotWait.js'

const server = { log: { base: { index: 0 } } } as Server

/** Plays the rows with a wait of 8 ms, and returns the row of the stored snapshots. */
const storedOf = ({ taken, urgent = '', busy = '' }: { taken: string; urgent?: string; busy?: string }) => {
  const scheduler = new VirtualScheduler()
  const stored = Array.from(taken, () => '-')
  const wait = new SnapshotWait({
    scheduler,
    server: () => server,
    isUrgent: () => urgent[scheduler.now()] === 'u',
    mayStore: () => busy[scheduler.now()] !== 'b',
    store: ({ data }) => (stored[scheduler.now()] = String.fromCharCode(...data)),
  })
  for (const frame of stored.keys()) {
    scheduler.runUntil(frame)
    if (taken[frame] !== '-') wait.begin({ index: logIndex(frame), data: Uint8Array.of(taken.charCodeAt(frame)) }, 8)
    wait.follow(server)
  }
  return stored.join('')
}

it('a snapshot is stored after its wait, or as soon as that is urgent', () => {
  const taken = '-a------------b----'
  const urgent = '-----------------u-'
  expect(storedOf({ taken, urgent })).toBe('---------a-------b-')
})

it('a snapshot goes on waiting while it cannot be stored', () => {
  expect(storedOf({ taken: '-a------------', busy: '--------bbb---' })).toBe('-----------a--')
})
