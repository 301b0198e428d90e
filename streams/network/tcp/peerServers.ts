import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import type { Run } from '../../../src/raft/state/runs.js'
import { differingConstant, type SharedConstants } from '../constants.js'
import { Backlog } from '../backlog.js'
import { admit } from '../inbound.js'
import type { NetworkUser } from '../network.js'
import { readAnnouncement } from './announcement.js'
import { frameType, groupIn, messageIn, readPacked } from './frame.js'
import { type FirstServer, firstServerOf, type Greeting } from './greeting.js'
import type { HandshakeRejection } from './refusal.js'
import type { GroupEndpoint } from './groupEndpoint.js'
import type { TcpSession } from './session.js'
import { writtenIn } from './keepAlive.js'

interface PeerServer {
  readonly incarnation: Incarnation
  /** Null for the server of the greeting, whose constants are compared there. */
  readonly constants: SharedConstants | null
  readonly backlog: Backlog
  run: Run | null
  /** The server here with which it was compared last, and how their constants differ. */
  compared: { readonly user: NetworkUser; readonly different: string | null } | null
}

/** The most groups that a connection may announce. */
const maxGroups = 1 << 16

/**
 * The servers of the machine at the other end of a connection, by group. Their messages go to our servers from here.
 */
export class PeerServers {
  private readonly servers = new Map<number, PeerServer>()
  private readonly peer: NodeId
  private readonly directory: Incarnation

  /** `isCaller` is true for one of the two connections of a pair: there we report what is wrong with a group. */
  constructor(
    private readonly session: TcpSession,
    private readonly isCaller: boolean,
    greeting: Greeting,
  ) {
    const first = firstServerOf(greeting)
    this.peer = greeting.from
    this.directory = greeting.incarnation
    if (first === null) return
    this.servers.set(0, { ...first, constants: null, compared: null, backlog: new Backlog(session.settings.scheduler) })
    this.hear(0)
  }

  /** The server of group 0, as last reported. */
  get first(): FirstServer | null {
    return this.servers.get(0) ?? null
  }

  /** Takes a frame that follows the greetings. Answers null, or why the connection must end. */
  take(type: number, payload: Uint8Array): HandshakeRejection | null {
    if (type === frameType.message) return this.framed(payload)
    if (type === frameType.packed) return this.packed(payload)
    if (type === frameType.alive) for (const [group, written] of writtenIn(payload)) this.wrote(group, written)
    else if (type === frameType.group) return this.announced(payload)
    else return { code: 'frame', reason: `frame ${type} has no place after the greetings` }
    return null
  }

  /**
   * Takes the message that a chunk has left unfinished, if there is one. It is a sign of life only for its own group.
   */
  arriving(payload: Uint8Array | null): void {
    if (payload === null) return
    const group = groupIn(payload)
    if (group !== null && this.servers.get(group)?.backlog.partArrived(payload.length) === true) this.hear(group, { isArriving: true })
  }

  private framed(payload: Uint8Array): HandshakeRejection | null {
    this.session.counts.of(this.peer).framesIn++
    const group = groupIn(payload)
    if (group === null) return { code: 'message', reason: `${payload.length} bytes end in the middle of a group` }
    return this.message(group, messageIn(payload))
  }

  private packed(payload: Uint8Array): HandshakeRejection | null {
    this.session.counts.of(this.peer).framesIn++
    let rejection: HandshakeRejection | null = null
    const isWhole = readPacked(payload, (group, message) => (rejection ??= this.message(group, message)))
    return isWhole ? rejection : { code: 'message', reason: `${payload.length} bytes end in the middle of a message` }
  }

  private message(group: number, message: Uint8Array): HandshakeRejection | null {
    const { session, peer } = this
    const counts = session.counts.of(peer)
    const endpoint = session.endpointOf(group)
    const server = this.servers.get(group)
    if (endpoint === undefined || server === undefined) {
      counts.unknownGroup++
      return null
    }
    // No one has confirmed the peer's data directory yet: the configuration does not name it, and we never reached it
    // at its address. Call that address now. Raft sends the message again.
    if (!this.isHeard(endpoint, server)) {
      counts.unauthenticated++
      return null
    }
    const event = admit(message, { from: peer, to: session.settings.id, incarnation: server.incarnation, run: server.run })
    if (event._tag === 'Rejected') return { code: 'message', reason: event.reason }
    if (server.backlog.messageArrived(event.message, message.length)) this.hear(group, { isArriving: true })
    endpoint.emit(event)
    return null
  }

  private announced(payload: Uint8Array): HandshakeRejection | null {
    const announcement = readAnnouncement(payload)
    if (announcement === null) return { code: 'frame', reason: 'the announcement of a group is not understood' }
    const { group, incarnation, constants, run = null } = announcement
    if (this.servers.size >= maxGroups && !this.servers.has(group)) return { code: 'limit', reason: `it has more than ${maxGroups} groups` }
    const server: PeerServer = { incarnation, constants, run, compared: null, backlog: new Backlog(this.session.settings.scheduler) }
    this.servers.set(group, server)
    const endpoint = this.session.endpointOf(group)
    const different = endpoint === undefined || !this.isCaller ? null : this.differing(endpoint, server)
    if (different !== null) endpoint!.emit(this.session.object(this.peer, { code: 'constants', reason: `group ${group}: ${different}` }))
    this.hear(group)
    return null
  }

  private wrote(group: number, written: number): void {
    const server = this.servers.get(group)
    if (server === undefined) return
    if (server.run !== null && written > server.run.written) server.run = { ...server.run, written }
    this.hear(group)
  }

  private hear(group: number, sign?: { readonly isArriving: true }): void {
    const { session, peer: id } = this
    const endpoint = session.endpointOf(group)
    const server = this.servers.get(group)!
    const { incarnation, run } = server
    if (run === null || endpoint === undefined || !this.isHeard(endpoint, server)) return
    const heard = { id, incarnation, run }
    if (sign !== undefined || !endpoint.knows(heard)) endpoint.emit({ _tag: 'RunHeard', heard, ...sign })
  }

  private isHeard(endpoint: GroupEndpoint, server: PeerServer): boolean {
    return endpoint.isAuthenticated(this.peer, this.directory) && this.differing(endpoint, server) === null
  }

  private differing({ user }: GroupEndpoint, server: PeerServer): string | null {
    if (server.constants === null) return null
    if (server.compared?.user !== user) {
      const different = differingConstant(this.session.settings.id, user.constants ?? {}, this.peer, server.constants)
      server.compared = { user, different }
    }
    return server.compared.different
  }
}
