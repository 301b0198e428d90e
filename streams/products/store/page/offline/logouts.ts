import { fromEvent, Observable } from 'rxjs'

/*
 * Tells all tabs of a user about a logout. The deletion of their database does that too, but it does not reach a tab
 * whose database is refused, closed or hung.
 */

const openChannel = (name: string): InstanceType<typeof BroadcastChannel> | undefined =>
  typeof BroadcastChannel === 'function' ? new BroadcastChannel(name) : undefined

export const announceLogout = (name: string): void => {
  const channel = openChannel(name)
  channel?.postMessage(null)
  channel?.close()
}

export const logouts = (name: string): Observable<unknown> =>
  new Observable((subscriber) => {
    const channel = openChannel(name)
    if (channel !== undefined) fromEvent(channel, 'message').subscribe(subscriber)
    return () => channel?.close()
  })
