import type { Socket } from 'node:net'
import { interval, Observable } from 'rxjs'
import type { NetworkTiming } from './timeLimit.js'

const ticksToDeath = 3

/**
 * Emits when nothing has arrived at `socket` for `idleTimeoutMs`. Until then it calls `giveSign` three times in that
 * time. It counts its own ticks and reads no clock. After a stall of this process, one tick comes before the waiting
 * bytes are read; that must not make the other end look dead.
 */
export const silence = (
  socket: Pick<Socket, 'bytesRead'>,
  { idleTimeoutMs, scheduler, slackMs }: NetworkTiming & { readonly idleTimeoutMs: number },
  giveSign: () => void,
): Observable<void> =>
  new Observable<void>((subscriber) => {
    let heard = socket.bytesRead
    let silentTicks = 0
    const tickMs = Math.ceil(idleTimeoutMs / ticksToDeath)
    return interval(tickMs, scheduler).subscribe(() => {
      silentTicks = socket.bytesRead === heard ? silentTicks + 1 : 0
      heard = socket.bytesRead
      // A sign of life takes half as many turns as a greeting.
      if (silentTicks >= ticksToDeath + Math.floor((slackMs?.() ?? 0) / 2 / tickMs)) subscriber.next()
      else giveSign()
    })
  })
