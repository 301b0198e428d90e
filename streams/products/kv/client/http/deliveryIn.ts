import { either } from 'fp-ts'
import type { Part } from '../../../../../src/products/kv/part.js'
import { decodeReplies } from '../../batchCodec.js'
import { deliveryOf } from '../../memoryTransport.js'
import type { ReadOptions } from '../../../../sinks/reads.js'
import type { Delivery } from '../../transport.js'
import { partsIn } from '../../json/events.js'
import { denialIn } from '../../json/problem.js'

/** Where a server takes batches. */
export const batchPath = ({ consistency }: ReadOptions = {}): string =>
  consistency === undefined ? '/v1/batch' : `/v1/batch?consistency=${consistency}`

/** The parts in the body of an answer to `GET /v1/parts`. A refusal has none. */
export const partsOfBody = (body: Uint8Array): ReadonlyArray<Part> => partsIn(new TextDecoder().decode(body))?.parts ?? []

/** An answer to `POST /v1/batch`. */
export interface BatchAnswer {
  readonly status: number
  /** The address of the leader, from the header `rxraft-leader`. */
  readonly leader: string | null
  readonly body: Uint8Array
}

/** Reads the delivery of a batch from an HTTP answer. */
export const deliveryIn = (endpoint: string, { status, leader, body }: BatchAnswer): Delivery => {
  const text = status === 200 ? '' : new TextDecoder().decode(body)
  const denied = denialIn(status, text)
  if (denied !== null) return { _tag: 'Denied', message: denied }
  switch (status) {
    case 200: {
      const replies = decodeReplies(body)
      if (either.isLeft(replies))
        return { _tag: 'Lost', message: `${endpoint} answered with bytes that make no sense: ${replies.left.reason}.` }
      const delivery = deliveryOf(replies.right)
      // Servers name a leader by its id, clients by its address.
      return delivery._tag === 'Misdirected' ? { _tag: 'Misdirected', leader } : delivery
    }
    case 421:
      return { _tag: 'Misdirected', leader }
    case 429:
      return { _tag: 'Busy', message: `${endpoint} is overloaded.` }
    case 413:
      return { _tag: 'TooLarge', message: `${endpoint} takes no request of this size: split it.` }
    // The server refused it before it did anything.
    case 400:
    case 403:
    case 404:
    case 431:
      return notTaken(endpoint, status, text)
    default:
      return text.includes('"NoUsers"')
        ? notTaken(endpoint, status, text)
        : { _tag: 'Lost', message: `${endpoint} answered with status ${status}.` }
  }
}

const notTaken = (endpoint: string, status: number, text: string): Delivery => ({
  _tag: 'NeverSent',
  message: `${endpoint} does not take the request (${status}): ${text.slice(0, 500).trimEnd()}`,
})
