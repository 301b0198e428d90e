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
  /** The leader adds its defaults to all commands but these. Without this field, it adds them to the marked ones. */
  readonly unfilled?: ReadonlyArray<number>
  /** Each command has its own. */
  readonly added?: AddedFields
}

/** What the codec of a proposer's server makes of its own command. `Filled`: its schema adds a field. */
export type SecondRun = 'Unchanged' | 'Changed' | 'Filled'

/** What a leader knows of a forwarded command. */
export interface Mark {
  /** True if the proposer's codec accepts it unchanged. */
  readonly isChecked: boolean
  /** True if the leader may add its defaults. */
  readonly mayFill: boolean
  readonly added: AddedFields
}

/** A command without an idempotency key, as it is proposed. It names its added fields if it has room for that. */
export const withAdded = (command: Uint8Array, added: AddedFields, maxBytes: number): Uint8Array => {
  const named = added.length === 0 ? null : annotate(Kind.Plain, command, encodeUtf8(JSON.stringify({ added })))
  return named !== null && named.length <= maxBytes ? named : escapeMark(command)
}

const marksIn = (command: Uint8Array): Marks => (asksForOutcomes([command]) ? (JSON.parse(decodeUtf8(annotationIn(command))) as Marks) : {})

/** The batch as a follower sends it. Its first command gets an annotation, so it also asks for outcomes. */
export const withMarks = <B extends { readonly commands: Commands }>(batch: B, runAgain: (command: Uint8Array) => SecondRun): B => {
  const [first, ...others] = batch.commands
  if (first === undefined) return batch
  const runs = batch.commands.map((command) => runAgain(contentIn(command)))
  const unmarked = runs.flatMap((run, i) => (run === 'Unchanged' ? [] : i))
  const unfilled = unmarked.length === 0 ? undefined : unmarked.filter((i) => runs[i] === 'Filled')
  const annotation = encodeUtf8(JSON.stringify({ ...marksIn(first), unmarked, unfilled }))
  return { ...batch, commands: [annotate(kindIn(first), contentIn(first), annotation), ...others] }
}

/** Gives the mark of the command at an index of a forwarded batch. */
export const marksAmong = (commands: Commands): ((index: number) => Mark) => {
  const { unmarked, unfilled = unmarked } = commands[0] === undefined ? {} : marksIn(commands[0])
  return (index) => ({
    isChecked: unmarked?.includes(index) === false,
    mayFill: unfilled?.includes(index) === false,
    added: marksIn(commands[index]!).added ?? [],
  })
}
