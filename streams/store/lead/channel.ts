import { type Observable } from 'rxjs'
import { decodeUtf8, encodeUtf8 } from '../../../src/platform.js'
import { messageSeq, type NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import { leads, type Server } from '../../../src/raft/state/server.js'
import { transferMs } from '../../../src/raft/thinLink.js'
import type { ReceivedBatch } from '../../../src/store/lead/inflight.js'
import { decodeRequest } from '../../../src/store/log/entry.js'
import { Hot } from '../../base/rx/hotInternals.js'
import type { Beside } from '../../raft/loop/sources.js'
import { isMember } from '../../raft/server/asks.js'

/**
 * Carries batches to the leader, which must reduce them before Raft gets anything. They travel as a `Propose` whose
 * first command is empty, because every network carries that message. Nothing answers: the dispatcher reads the log. So
 * a message may be lost, or come twice.
 */
export interface BatchChannel extends Beside {
  /** The batches that reach this server while it leads, also its own. */
  readonly request$: Observable<ReceivedBatch>
  /** Sends the JSON of a batch. */
  readonly send: (leader: NodeId, text: string) => void
  /** The time that this many bytes may need on a thin link to that leader. */
  readonly uploadMs: (leader: NodeId, bytes: number) => number
  readonly unreachable$: Observable<NodeId>
}

const mark = new Uint8Array(0)

export const createBatchChannel = (server: () => Server | null): BatchChannel => {
  const message$ = new Hot<Message>()
  const request$ = new Hot<ReceivedBatch>()
  const unreachable$ = new Hot<NodeId>()
  const receive = (from: NodeId, text: string): void => {
    // The text becomes one line of an entry.
    const batch = text.includes('\n') ? null : decodeRequest(text)
    if (batch !== null) request$.next({ from, batch, text })
  }
  return {
    message$,
    request$,
    unreachable$,
    uploadMs: (to, bytes) => {
      const { id, settings } = server()!
      return to !== id && settings.tolerateSlowness === true ? transferMs(bytes) : 0
    },
    send: (to, text) => {
      const { id, currentTerm: term, counters } = server()!
      if (to === id) receive(id, text)
      else
        message$.next({
          _tag: 'Propose',
          from: id,
          to,
          seq: messageSeq(1),
          term,
          heard: counters.heard,
          commands: [mark, encodeUtf8(text)],
        })
    },
    takes: (event) => {
      if (event._tag === 'Unreachable') unreachable$.next(event.peer)
      if (event._tag !== 'Received' || event.message._tag !== 'Propose' || event.message.commands[0]?.length !== 0) return false
      const { from, term, commands } = event.message
      const current = server()
      const isWanted =
        current !== null && leads(current) && current.currentTerm === term && isMember(current, from, event.incarnation ?? null)
      if (isWanted) for (const command of commands.slice(1)) receive(from, decodeUtf8(command))
      return true
    },
  }
}
