import { encodeMessage, inbound, type Network } from 'rxraft'
import { filter, fromEvent, map, Observable } from 'rxjs'

/** Servers in tabs or threads. Each hears everything, and takes what is for it. */
export const tabsNetwork = (id: string, channelName: string): Network => {
  return (message$) =>
    new Observable((subscriber) => {
      const channel = new BroadcastChannel(channelName)
      const event$ = fromEvent(channel, 'message').pipe(
        map((event) => (event as MessageEvent).data as unknown),
        inbound(), // It checks what comes from outside.
        filter((event) => event._tag === 'Rejected' || event.message.to === id),
      )
      subscriber.add(event$.subscribe(subscriber))
      subscriber.add(message$.subscribe((message) => channel.postMessage(encodeMessage(message))))
      subscriber.add(() => channel.close())
    })
}
