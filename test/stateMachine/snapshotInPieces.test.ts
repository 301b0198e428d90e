import { expect, it, jest } from '@jest/globals'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { wholeSnapshot } from '../../streams/stateMachine/snapshotInPieces.js'

it('a whole snapshot takes a turn to make each large piece, and one to copy it', () => {
  const scheduler = new VirtualScheduler()
  const schedule = jest.spyOn(scheduler, 'schedule')
  const pieces = [1, 2, 3, 4].map((byte) => Buffer.alloc(2 << 20, byte))
  const made: Uint8Array[] = []
  wholeSnapshot({ index: 1, bytes: 8 << 20, pieces: () => pieces.values() }, scheduler).subscribe(({ data }) => made.push(data))
  scheduler.runUntil(1)
  expect(Buffer.concat(made).equals(Buffer.concat(pieces))).toBe(true)
  expect(schedule.mock.calls.length).toBeGreaterThanOrEqual(2 * pieces.length)
})
