import type { Answer } from '../../../src/raft/askMessages.js'
import { messageSeq, type NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'

/*
 * A notice travels beside Raft as an `Answer` to no question, which a server that does not know it drops. The length of
 * its data says what it is: 0 and 24 for a hand-over, 8 for a removal, 9 for a hung state machine, 10 for the
 * request of a snapshot, and 21 for slow work.
 */

const unasked = messageSeq(0)

export const notice = ({ id: from, currentTerm: term }: Server, to: NodeId, data: Uint8Array): Answer => ({
  _tag: 'Answer',
  from,
  to,
  re: unasked,
  term,
  data,
})

export const isNotice = (message: Message): message is Answer => message._tag === 'Answer' && message.re === unasked

/** The data of a notice of `length` bytes that begins with a number. */
export const withNumber = (value: number, length: number): Uint8Array => {
  const data = new Uint8Array(length)
  new DataView(data.buffer).setFloat64(0, value)
  return data
}

export const numberIn = ({ buffer, byteOffset }: Uint8Array): number => new DataView(buffer, byteOffset).getFloat64(0)
