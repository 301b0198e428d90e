import * as t from 'io-ts'
import { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { Run } from '../../../src/raft/state/runs.js'

/*
 * The frames that two servers post to each other through a port. `session` is a number that each draws when it joins,
 * so that nothing that was meant for the one before counts.
 */

const Count = t.refinement(t.number, (n) => Number.isSafeInteger(n) && n >= 0, 'Count')
const Bytes = new t.Type<Uint8Array, Uint8Array>(
  'Bytes',
  (u): u is Uint8Array => u instanceof Uint8Array,
  (u, context) => (u instanceof Uint8Array ? t.success(u) : t.failure(u, context)),
  t.identity,
)

/** Its sender has joined. It is answered, except if it is an answer. */
const Hello = t.strict({
  _tag: t.literal('Hello'),
  session: Count,
  from: NodeId,
  incarnation: t.union([Incarnation, t.null]),
  constants: t.record(t.string, t.union([t.number, t.string, t.boolean])),
  isAnswer: t.boolean,
})
/** A message for the core, as `encodeMessage` wrote it. */
const MessageFrame = t.strict({ _tag: t.literal('Message'), bytes: Bytes, run: t.union([Run, t.null]) })
/** So many messages of `session` have arrived, with so many bytes. */
const Arrived = t.strict({ _tag: t.literal('Arrived'), session: Count, messages: Count, bytes: Count })
/** Its sender leaves. */
const Bye = t.strict({ _tag: t.literal('Bye') })

export const PortFrame = t.union([Hello, MessageFrame, Arrived, Bye], 'PortFrame')
export type PortFrame = t.TypeOf<typeof PortFrame>
export type Greeting = t.TypeOf<typeof Hello>
