import type { IncomingMessage, Server } from 'node:http'
import { shareWeakMap } from '../../../src/platform.js'

/*
 * Once an HTTP server has a listener for `upgrade`, Node takes each request with that header away from the application.
 * But a client may only offer an upgrade, as Java's does with `h2c`, and a server that does not take the offer must
 * answer as usual (RFC 9110, 7.8). So such a request goes to the application, unless that listens for upgrades itself.
 */

export const offersWebSocket = ({ headers }: IncomingMessage): boolean => headers.upgrade?.toLowerCase() === 'websocket'

type Choice = (req: IncomingMessage) => boolean

/** The WebSocket servers of rxraft on one HTTP server. Each has a listener for `upgrade`. */
interface Guests {
  count: number
  readonly leave: () => void
}

const guestsOf = /* @__PURE__ */ shareWeakMap<Guests>('rxraft.guests')

/** Keeps the offers of other protocols for the application, until the returned function is called. */
export const joinServer = (server: Server): (() => void) => {
  const guests = guestsOf.get(server) ?? { count: 0, leave: chooseUpgrades(server) }
  guestsOf.set(server, guests)
  guests.count++
  let hasLeft = false
  return () => {
    if (hasLeft) return
    hasLeft = true
    if (--guests.count > 0) return
    guestsOf.delete(server)
    guests.leave()
  }
}

/** True if one WebSocket server has the HTTP server's upgrades to itself. */
export const isOnlyListener = (server: Server): boolean => server.listenerCount('upgrade') === 1

const isWanted = (server: Server, req: IncomingMessage): boolean =>
  offersWebSocket(req) || server.listenerCount('upgrade') > (guestsOf.get(server)?.count ?? 0)

/** Lets the server treat only wanted offers as upgrades, until the returned function is called. */
const chooseUpgrades = (server: Server): (() => void) => {
  const choosing = server as Server & { shouldUpgradeCallback: Choice }
  const former = choosing.shouldUpgradeCallback
  const choose: Choice = (req) => isWanted(server, req) && former.call(server, req)
  choosing.shouldUpgradeCallback = choose
  return () => {
    if (choosing.shouldUpgradeCallback === choose) choosing.shouldUpgradeCallback = former
  }
}
