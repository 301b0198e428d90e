import { type Configuration, membersOf } from '../../../src/raft/state/configuration.js'
import { urlAt } from './connector.js'

/**
 * The addresses at which servers answer clients, as `http://host:port` or `https://host:port`. The operator gives
 * `peers`; other members have the client address in the configuration. `peers` is read again at each use.
 */
export class ClientAddresses {
  private configured: ReadonlyMap<string, string> = new Map()

  /** With `isSecure`, servers answer HTTPS at the addresses in the configuration. */
  constructor(
    private readonly peers: Readonly<Record<string, string>>,
    private readonly isSecure = false,
  ) {}

  /** The latest configuration in each log of this server (§6). A later one counts more. */
  follow(...configurations: ReadonlyArray<Configuration>): void {
    this.configured = new Map(
      configurations.flatMap(membersOf).flatMap(({ id, clientAddress }) => {
        const url = clientAddress && urlAt({ ...clientAddress, isSecure: this.isSecure })
        // A log may hold a host that fits in no URL.
        return url !== undefined && URL.canParse(url) ? [[id, url]] : []
      }),
    )
  }

  urlOf(id: string): string | null {
    return (Object.hasOwn(this.peers, id) ? this.peers[id] : this.configured.get(id)) ?? null
  }

  urls(): ReadonlyArray<string> {
    return [...Object.values(this.peers), ...this.configured.values()]
  }
}
