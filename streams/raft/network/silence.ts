import type { Socket } from 'node:net'
import { interval, Observable, type SchedulerLike } from 'rxjs'

const ticksToDeath = 3

/**
 * Emits when nothing has arrived at `socket` for `idleTimeoutMs`. Until then it calls `giveSign` three times in that
 * time. It counts its own ticks and reads no clock. After a stall of this process, one tick comes before the waiting
 * bytes are read; that must not make the other end look dead.
 */
export const silence = (
  socket: Pick<Socket, 'bytesRead'>,
  { idleTimeoutMs, scheduler }: { readonly idleTimeoutMs: number; readonly scheduler: SchedulerLike },
  giveSign: () => void,
): Observable<void> =>
  new Observable<void>((subscriber) => {
    let heard = socket.bytesRead
    let silentTicks = 0
    return interval(Math.ceil(idleTimeoutMs / ticksToDeath), scheduler).subscribe(() => {
      silentTicks = socket.bytesRead === heard ? silentTicks + 1 : 0
      heard = socket.bytesRead
      if (silentTicks === ticksToDeath) subscriber.next()
      else giveSign()
    })
  })
