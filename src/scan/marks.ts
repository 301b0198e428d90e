import { decodeUtf8, encodeUtf8 } from '../platform.js'
import { annotate, annotationIn, asksForOutcomes, contentIn, escapeMark, kindIn } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import type { AddedFields } from './addedFields.js'

/*
 * A leader's codec must accept a forwarded command, and drop no field of it. But only a schema's output travels, and a
 * transform may refuse its own output. So the proposer's server marks the commands that its own codec accepts
 * unchanged, and the leader checks only those. The marks are in the JSON of a batch's first command, and enter no log.
 *
 * A mark also names the fields that the proposer's schema has added as defaults. No caller has sent them, so a leader
 * that does not know them may ignore them.
 */

type Commands = ReadonlyArray<Uint8Array>

interface Marks {
  /** All commands of the batch are marked, except those at these indexes. Without this field, none is. */
  readonly unmarked?: ReadonlyArray<number>
  /** Each command has its own. */
  readonly added?: AddedFields
}

export interface Mark {
  readonly added: AddedFields
}

/** A command without an idempotency key, as it is proposed. It names its added fields if it has room for that. */
export const withAdded = (command: Uint8Array, added: AddedFields, maxBytes: number): Uint8Array => {
  const named = added.length === 0 ? null : annotate(Kind.Plain, command, encodeUtf8(JSON.stringify({ added })))
  return named !== null && named.length <= maxBytes ? named : escapeMark(command)
}

const marksIn = (command: Uint8Array): Marks => (asksForOutcomes([command]) ? (JSON.parse(decodeUtf8(annotationIn(command))) as Marks) : {})

/** The batch as a follower sends it. Its first command gets an annotation, so it also asks for outcomes. */
export const withMarks = <B extends { readonly commands: Commands }>(batch: B, isUnchanged: (command: Uint8Array) => boolean): B => {
  const [first, ...others] = batch.commands
  if (first === undefined) return batch
  const unmarked = batch.commands.flatMap((command, i) => (isUnchanged(contentIn(command)) ? [] : i))
  const annotation = encodeUtf8(JSON.stringify({ ...marksIn(first), unmarked }))
  return { ...batch, commands: [annotate(kindIn(first), contentIn(first), annotation), ...others] }
}

/** Gives the mark of the command at an index of a forwarded batch, or null if it has none. */
export const marksAmong = (commands: Commands): ((index: number) => Mark | null) => {
  const { unmarked } = commands[0] === undefined ? {} : marksIn(commands[0])
  return (index) => (unmarked === undefined || unmarked.includes(index) ? null : { added: marksIn(commands[index]!).added ?? [] })
}
