import type { NatsConnection } from '@nats-io/transport-node'
import { networkOver } from 'rxraft/node'
import { Observable } from 'rxjs'

/** Each server listens to the subject `raft.ID`. */
export const natsNetwork = (nats: NatsConnection, id: string, secret: string | undefined) =>
  networkOver({
    id,
    secret,
    maxBytes: nats.info!.max_payload,
    send: (to, bytes) => nats.publish(`raft.${to}`, bytes),
    arrived$: new Observable<Uint8Array>((subscriber) => {
      const subscription = nats.subscribe(`raft.${id}`, {
        callback: (error, message) => (error ? subscriber.error(error) : subscriber.next(message.data)),
      })
      return () => subscription.unsubscribe()
    }),
  })
