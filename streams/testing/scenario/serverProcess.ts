import { from, Observable } from 'rxjs'
import type { Network } from '../../network/network.js'

/** One server, from a start to a crash. Its timers end with it, so a job can stop between two awaits. */
export interface ServerProcess {
  /** Runs `work` as code of this process. */
  readonly enter: (work: () => void) => void
  end(): void
}

/** Makes a process with this name. */
export type Spawn = (name: string) => ServerProcess

/** A synchronous test needs no processes: all its work is in subscriptions, which a crash ends. */
export const noProcess: ServerProcess = { enter: (work) => work(), end: () => undefined }

/** The same network, whose events arrive in the receiver's process and not in the sender's. */
export const arrivingIn = ({ enter }: ServerProcess, network: Network): Network =>
  Object.assign<Network, Network>(
    (message$, user) =>
      new Observable((subscriber) =>
        from(network(message$, user)).subscribe({
          next: (event) => enter(() => subscriber.next(event)),
          error: (error: unknown) => subscriber.error(error),
          complete: () => subscriber.complete(),
        }),
      ),
    network,
  )
