import type { Answer } from '../../../src/raft/askMessages.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { isNotice, noticeIn, noticeTo } from '../../../src/raft/notices.js'
import { type Configuration, isNamed, members } from '../../../src/raft/state/configuration.js'
import type { Server } from '../../../src/raft/state/server.js'
import { Hot } from '../../base/rx/hotInternals.js'
import type { Beside } from '../loop/sources.js'
import type { NetworkEvent, Rejected } from '../network/network.js'

/*
 * A leader sends nothing to a server that it has removed (§6), so that server's log names it for ever. It is told
 * by a notice with the sender's commitIndex.
 */

/** Tells other servers that they are no members, and reports if this one is told so. */
export class Removal implements Beside {
  /** The notices to send. */
  readonly message$ = new Hot<Message>()
  #server: Server | null = null
  /** The last configuration that was the latest and committed. */
  #settled: Configuration | null = null
  /** This server's configuration when it last reported. */
  #reported: Configuration | null = null

  constructor(private readonly report: (rejected: Rejected) => void) {}

  /** Takes each state. The leader tells a server once, when its removal is committed. */
  follow(server: Server): void {
    const before = this.#settled
    const { log, commitIndex, role } = (this.#server = server)
    if (log.configuration === before || log.configurationIndex > commitIndex) return
    this.#settled = log.configuration
    if (before !== null && role._tag === 'Leader') for (const id of members(before)) this.#tell(id)
  }

  /** True for a notice. A server that missed its own is told by any member when it connects, or asks for a vote. */
  takes(event: NetworkEvent): boolean {
    if (event._tag === 'RunHeard') this.#tell(event.heard.id)
    if (event._tag !== 'Received') return false
    const { message } = event
    if (message._tag === 'PreVote' || message._tag === 'RequestVote') this.#tell(message.from)
    if (!isNotice(message)) return false
    const notice = noticeIn(message)
    if (notice?._tag === 'Removed') this.#hear(message, notice.commitIndex)
    return true
  }

  /** Only a committed configuration is certain. A server that joins may know none yet. */
  #tell(to: NodeId): void {
    if (this.#server === null) return
    const { id: from, log, commitIndex } = this.#server
    const all = members(log.configuration)
    if (log.configurationIndex > commitIndex || commitIndex === 0 || all.length === 0 || all.includes(to) || to === from) return
    this.message$.next(noticeTo(this.#server, to, { _tag: 'Removed', commitIndex }))
  }

  /**
   * The sender may be behind: its word counts only if it has committed as far as the entry that names this server. A
   * server without entries has not joined yet, whatever its first configuration says.
   */
  #hear({ from, to }: Answer, commitIndex: number): void {
    if (this.#server?.id !== to) return
    const { id, incarnation, log } = this.#server
    const isNewer = commitIndex >= log.configurationIndex
    const isMember = log.lastIndex > 0 && members(log.configuration).includes(id) && isNamed(log.configuration, id, incarnation)
    if (!isNewer || !isMember || this.#reported === log.configuration) return
    this.#reported = log.configuration
    const reason = `${from} says that ${id} was removed from the cluster. It gets no entries and answers no commands, unless it is added again.`
    this.report({ _tag: 'Rejected', from, kind: 'removed', reason })
  }
}
