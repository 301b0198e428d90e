import { createHook } from 'node:async_hooks'
import { Socket } from 'node:net'

/** What a process has done since it began to count. */
export interface Traffic {
  /** The writes to other replicas. With one client, nearly each is a single message. */
  readonly messages: number
  readonly immediates: number
}

/** Counts from now on, in the object that it returns. The answers at `httpPort` are left out. */
export const countTraffic = (httpPort: number): Traffic => {
  const traffic = { messages: 0, immediates: 0 }
  createHook({
    init: (_, type) => {
      if (type === 'Immediate') traffic.immediates++
    },
  }).enable()
  Socket.prototype.write = new Proxy(Reflect.get(Socket.prototype, 'write'), {
    apply: (write, socket: Socket, args): unknown => {
      if (socket.localPort !== httpPort) traffic.messages++
      return Reflect.apply(write, socket, args)
    },
  })
  return traffic
}
