import { maxTerm, type NodeId } from '../../src/raft/ids.js'
import type { AppendEntries, Message } from '../../src/raft/messages.js'
import { maxEntriesPerMessage } from '../wire/message.js'
import type { NetworkError } from './network.js'

/** Why `message` cannot be sent as bytes, which ends the network; null if it can. */
export const unsendable = (message: Message): NetworkError | null => {
  if (message.term > maxTerm) return absurd(message)
  return message._tag === 'AppendEntries' && message.entries.length > maxEntriesPerMessage ? tooMany(message) : null
}

/**
 * True for a message that is only dropped if it is too long. Raft does not need it, and a client may have chosen its
 * length.
 */
export const isDispensable = ({ _tag }: Message): boolean => _tag === 'Ask' || _tag === 'Answer'

/** A frame to `peer` that would be refused there, which ends the network. */
export const tooLong = (peer: NodeId, length: number, maxFrameBytes: number): NetworkError => ({
  _tag: 'NetworkFailed',
  peer,
  message: `A frame of ${length} bytes to ${peer} is longer than maxFrameBytes (${maxFrameBytes}): raise that on every server, or lower maxCommandBytes and maxBytesPerMessage.`,
})

const tooMany = ({ to, entries }: AppendEntries): NetworkError => ({
  _tag: 'NetworkFailed',
  peer: to,
  message: `A message of ${entries.length} entries to ${to} would be refused there, where ${maxEntriesPerMessage} are allowed: lower maxEntriesPerMessage.`,
})

const absurd = ({ to, term }: Message): NetworkError => ({
  _tag: 'NetworkFailed',
  peer: to,
  message: `Term ${term} is beyond what a frame can hold. No server stands in such a term: please report it.`,
})
