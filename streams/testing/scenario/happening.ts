import type { NodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Inspection } from '../../loop/run.js'
import type { Marble } from './legend.js'

/** What a server, its network, its disk, its state machine or its clients did. */
export type Seen =
  | { readonly _tag: 'Stepped'; readonly step: Inspection }
  | { readonly _tag: 'Stopped' }
  | { readonly _tag: 'Sent' | 'Arrived'; readonly message: Message }
  /** A write begins, and takes so long. Or it is on the disk. */
  | { readonly _tag: 'Writing' | 'Written'; readonly forMs: number }
  /** The state machine got a command, or began with the state of a snapshot. */
  | { readonly _tag: 'Applied' | 'Restored'; readonly command: string }
  /** A client or an operator asked for something, in the words of a `Request`. */
  | { readonly _tag: 'Asked'; readonly what: string; readonly sign: string }
  | { readonly _tag: 'Answered'; readonly sign: string }
  /** A stream or the state machine of a test gave something for that row. */
  | { readonly _tag: 'Emitted'; readonly row: string; readonly marble: Marble }

/** The same with its time and its server. */
export type Happening = Seen & { readonly at: number; readonly id: NodeId }
