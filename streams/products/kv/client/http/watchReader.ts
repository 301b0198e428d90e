import { HistoryId, type Revision, revision } from '../../../../../src/products/kv/ids.js'
import type { Key } from '../../../../../src/products/service/key.js'
import { WatchError } from '../../watchError.js'
import type { WatchMessage } from '../../transport.js'
import { denialIn } from '../../json/problem.js'
import { encodePiece, naturalIn } from '../../url.js'
import { type ServerSentEvent, sseReader } from '../../../../base/http/sse.js'
import { compactRevisionIn, messageIn, partsIn } from '../../json/events.js'

/* The client's side of `GET /v1/watch`, for Node and for browsers. */

/** The most characters of JSON in an event. A longer one ends the watch. */
const maxEventLength = 64 << 20

/** The most characters of a refusal that are read. */
export const maxProblemLength = 64 << 10

export const watchPath = (prefix: Key, from: Revision | null): string =>
  `/v1/watch?prefix=${encodePiece(prefix)}${from === null ? '' : `&from=${from}`}`

/** Our client follows the parts itself. So it watches the group that it names, also without a number in the path. */
export const acceptsOneGroup = 'text/event-stream; groups=one'

/** Where a machine tells the parts that have a group of their own. */
export const partsPath = '/v1/parts'

export const disconnected = (message: string): WatchError => new WatchError({ _tag: 'Disconnected', message })

const compacted = (data: string): WatchError | null => {
  const compactRevision = compactRevisionIn(data)
  return compactRevision === null ? null : new WatchError({ _tag: 'Compacted', compactRevision })
}

/** Why a watch was refused. */
export const refusedWatch = (hostPort: string, status: number, body: string): WatchError => {
  const denied = denialIn(status, body)
  if (denied !== null) return new WatchError({ _tag: 'Denied', message: denied })
  return (status === 410 ? compacted(body) : null) ?? disconnected(`${hostPort}: ${body}`)
}

/**
 * Reads the messages of a watch from pieces of text of any size. `historyHeader` is the header `rxraft-history`. Throws
 * a `WatchError` where the watch ends.
 */
export const watchReader = (hostPort: string, historyHeader: unknown): ((piece: string) => Generator<WatchMessage>) => {
  const read = sseReader(maxEventLength)
  const history = HistoryId.is(historyHeader) ? { history: historyHeader } : {}
  const messageOf = ({ event, data, id }: ServerSentEvent): WatchMessage | null => {
    if (event === 'error') throw compacted(data) ?? disconnected(data)
    if (data === '' || event === 'parts') {
      const at = id === null ? null : naturalIn(id)
      const parts = event === 'parts' ? partsIn(data) : null
      return at === null ? null : { revision: revision(at), events: [], ...parts, ...history }
    }
    const message = messageIn(data)
    if (message === null) throw disconnected(`${hostPort}: an event makes no sense`)
    return { ...message, ...history }
  }
  return function* (piece) {
    for (const event of eventsIn(read, hostPort, piece)) {
      const message = messageOf(event)
      if (message !== null) yield message
    }
  }
}

const eventsIn = (read: ReturnType<typeof sseReader>, hostPort: string, piece: string): ReadonlyArray<ServerSentEvent> => {
  try {
    return read(piece)
  } catch (error) {
    throw disconnected(`${hostPort}: ${String(error)}`)
  }
}
