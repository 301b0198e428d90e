import { encodeReplies } from '../batchCodec.js'
import type { KvReply } from '../reply.js'

/** A client that sends this reads the history in the answer to `Register`. */
export const readsHistory = { 'rxraft-client': '2' } as const

/** Connections that were last answered without a history. */
const answeredWithout = new WeakSet<object>()

/**
 * The body of the answer to a batch. Clients of `f6864a5` read no history after a session, and clients of `bc0cd008`
 * need it, but both ask with the same bytes. So a client that does not say what it reads gets the first form. If it
 * asks again on its connection, it could not read that, and gets the second one.
 */
export const encodeRepliesFor = (
  { headers, socket }: { readonly headers: Readonly<Record<string, unknown>>; readonly socket: object },
  replies: ReadonlyArray<KvReply>,
): Uint8Array => {
  const [only] = replies
  if (only?._tag !== 'Registered' || replies.length > 1 || headers['rxraft-client'] !== undefined) return encodeReplies(replies)
  if (answeredWithout.delete(socket)) return encodeReplies(replies)
  answeredWithout.add(socket)
  return encodeReplies([{ ...only, history: null }]).subarray(0, -1)
}
