import { catchError, EMPTY, finalize, type Observable, type SchedulerLike, tap } from 'rxjs'
import { maxMembers, type Status } from '../../../src/raft/autopilot/status.js'
import type { Address } from '../../../src/raft/state/address.js'
import type { PeerPort } from './peerPort.js'

export const addressText = ({ host, port }: Address): string => (host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`)

interface Target {
  askedAt: number
  isInFlight: boolean
  /** Why the last probe had no answer; null if it had one. */
  failure: string | null
}

const maxTargets = 4 * maxMembers

/** The probes of one replica: at most one in flight for each address. */
export class Probing {
  private targets = new Map<string, Target>()

  constructor(
    private readonly port: Pick<PeerPort, 'probe'>,
    private readonly status: () => Status,
    private readonly scheduler: Pick<SchedulerLike, 'now'>,
  ) {}

  /** The probes that are due, of those addresses that were not asked for `everyMs`. Other addresses are forgotten. */
  due(addresses: ReadonlyArray<Address>, everyMs: (address: Address) => number): ReadonlyArray<Observable<Status>> {
    const now = this.scheduler.now()
    const wanted = [...new Map(addresses.map((address) => [addressText(address), address]))].slice(0, maxTargets)
    this.targets = new Map(wanted.map(([key]) => [key, this.targets.get(key) ?? { askedAt: -Infinity, isInFlight: false, failure: null }]))
    return wanted.flatMap(([key, address]) => {
      const target = this.targets.get(key)!
      if (target.isInFlight || now - target.askedAt < everyMs(address)) return []
      target.askedAt = now
      target.isInFlight = true
      return this.port.probe(address, this.status).pipe(
        tap(() => (target.failure = null)),
        catchError((error: unknown) => {
          target.failure = (error as Error).message
          return EMPTY
        }),
        finalize(() => (target.isInFlight = false)),
      )
    })
  }

  /** Makes all probes due. */
  hurry(): void {
    for (const target of this.targets.values()) target.askedAt = -Infinity
  }

  failureAt(address: Address): string | null {
    return this.targets.get(addressText(address))?.failure ?? null
  }
}
