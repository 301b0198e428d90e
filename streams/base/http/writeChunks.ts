import type { ServerResponse } from 'node:http'
import { type SchedulerLike, Subscription } from 'rxjs'
import type { StallTimer } from './stallTimer.js'
import { guarded } from './requestScope.js'

/** Writes one chunk a turn while the socket takes them. Then calls `ended`. */
export const writeChunks = (
  scheduler: SchedulerLike,
  res: ServerResponse,
  chunk: Iterator<string | Uint8Array>,
  client: StallTimer,
  ended: () => void,
): void => {
  let turn = Subscription.EMPTY
  const write = (): void => {
    if (res.destroyed) return stop()
    const next = chunk.next()
    if (next.done === true) {
      stop()
      ended()
    } else if (res.write(next.value)) goOn()
    else client.begin()
  }
  const goOn = (): void => {
    client.end()
    turn.unsubscribe()
    turn = scheduler.schedule(() => guarded(res, write))
  }
  const stop = (): void => {
    turn.unsubscribe()
    res.off('drain', goOn).off('close', stop)
  }
  res.on('drain', goOn).on('close', stop)
  write()
}
