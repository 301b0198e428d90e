import { connect, type NatsConnection } from '@nats-io/transport-node'
import { networkOver } from 'rxraft/node'
import { Observable } from 'rxjs'

/** A client that never gives up. With the defaults, it would need minutes to leave a silent broker. */
export const connectNats = (servers: string): Promise<NatsConnection> =>
  connect({
    servers,
    maxReconnectAttempts: -1,
    reconnectTimeWait: 200,
    ignoreAuthErrorAbort: true, // It goes on after refused logins, as during a change of passwords.
    pingInterval: 1_500, // It leaves a broker that has missed two pings,
    timeout: 2_000, // and tries the next one if a greeting does not come.
  })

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
      // The client does not tell its subscriptions that it has closed.
      void nats.closed().then((error) => (error ? subscriber.error(error) : subscriber.complete()))
      return () => subscription.unsubscribe()
    }),
  })
