import type { Socket } from 'node:net'
import { type SchedulerLike, Subscription } from 'rxjs'
import { endTimeSlice } from '../../base/time/clock.js'
import type { PeerCounts } from './counts.js'
import type { Outbox } from './outbox.js'

/**
 * After this silence a frame overtakes the scheduler's other work. A heartbeat has already waited behind the time
 * slices of snapshots, reducers and pages, and a second wait behind them can cause an election. It is well below the
 * default `heartbeatMs`, so that a heartbeat which comes a little early overtakes too.
 */
const quietMs = 25

/**
 * For this long after a silence, frames do not wait for the end of the event loop's turn. A busy replica is silent
 * before each turn, and its answers would wait behind the application's next stall.
 */
const promptMs = 25

/**
 * Sends the frames in `outbox` as fast as `socket` takes them, until it is unsubscribed from. Under a steady load, the
 * frames of one turn of the scheduler leave in one write. While the socket is busy with a write, messages gather in the
 * outbox, which has a bound.
 */
export const sendFrom = (outbox: Outbox, socket: Socket, counts: PeerCounts, scheduler: SchedulerLike): Subscription => {
  const sending = new Subscription()
  let filledAt = scheduler.now()
  let silenceEndedAt = -Infinity
  const flush = (): void => {
    while (!sending.closed && !socket.writableNeedDrain) {
      const batch = outbox.take()
      if (batch === null) return
      counts.framesOut += batch.frames
      counts.bytesOut += batch.bytes.length
      socket.write(batch.bytes)
    }
  }
  // A flush that is due after the end sends nothing, so it needs no cancelling.
  const flushSoon = (): void => {
    const now = scheduler.now()
    if (now - filledAt >= quietMs) {
      silenceEndedAt = now
      endTimeSlice(scheduler)
    }
    filledAt = now
    scheduler.schedule(flush)
    if (now - silenceEndedAt < promptMs) void Promise.resolve().then(flush)
  }
  sending.add(outbox.filled$.subscribe(flushSoon))
  socket.on('drain', flush)
  sending.add(() => socket.off('drain', flush))
  flush()
  return sending
}
