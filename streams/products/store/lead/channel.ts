import { type Observable } from 'rxjs'
import { decodeUtf8, encodeUtf8 } from '../../../../src/platform.js'
import { messageTo } from '../../../../src/raft/beside/messages.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import type { Message } from '../../../../src/raft/messages.js'
import { leads, type Server } from '../../../../src/raft/state/server.js'
import { transferMs } from '../../../../src/raft/thinLink.js'
import type { ReceivedBatch } from '../../../../src/products/store/lead/inflight.js'
import { decodeRequest } from '../../../../src/products/store/log/entry.js'
import { Hot } from '../../../base/rx/hotInternals.js'
import type { Protocol } from '../../../loop/router.js'

/** Carries each `Batch` to the leader. Nothing answers, because the dispatcher reads the log. */
export interface BatchChannel extends Protocol {
  /** The batches that reach this server while it leads, also its own. */
  readonly request$: Observable<ReceivedBatch>
  /** Sends the JSON of a batch. Its preconditions reach only this server. */
  readonly send: (leader: NodeId, text: string, preconditions?: ReceivedBatch['preconditions']) => void
  /** The time that this many bytes may need on a thin link to that leader. */
  readonly uploadMs: (leader: NodeId, bytes: number) => number
  readonly unreachable$: Observable<NodeId>
}

export const createBatchChannel = (server: () => Server | null): BatchChannel => {
  const message$ = new Hot<Message>()
  const request$ = new Hot<ReceivedBatch>()
  const unreachable$ = new Hot<NodeId>()
  const receive = (from: NodeId, text: string, preconditions?: ReceivedBatch['preconditions']): void => {
    // The text becomes one line of an entry.
    const batch = text.includes('\n') ? null : decodeRequest(text)
    if (batch !== null) request$.next({ from, batch, text, preconditions })
  }
  return {
    message$,
    request$,
    unreachable$,
    uploadMs: (to, bytes) => {
      const { id, settings } = server()!
      return to !== id && settings.tolerateSlowness === true ? transferMs(bytes) : 0
    },
    send: (to, text, preconditions) => {
      const own = server()!
      if (to === own.id) receive(to, text, preconditions)
      else message$.next(messageTo(own, to, { _tag: 'Batch', requests: [encodeUtf8(text)] }))
    },
    owns: {
      Batch: ({ from, term, requests }) => {
        const own = server()
        if (own !== null && leads(own) && own.currentTerm === term) for (const request of requests) receive(from, decodeUtf8(request))
      },
    },
    watch: (arrived) => {
      if (arrived._tag === 'Unreachable') unreachable$.next(arrived.peer)
    },
  }
}
