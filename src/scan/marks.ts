import { decodeUtf8, encodeUtf8 } from '../platform.js'
import { annotate, annotationIn, asksForOutcomes, contentIn, kindIn } from '../raft/annotated.js'

/*
 * A leader's codec must accept a forwarded command, and drop no field of it. But only a schema's output travels, and a
 * transform may refuse its own output. So the proposer's server marks the commands that its own codec accepts
 * unchanged, and the leader checks only those. The marks are in the JSON of a batch's first command, and enter no log.
 */

type Commands = ReadonlyArray<Uint8Array>

interface Marks {
  /** All commands of the batch are marked, except those at these indexes. Without this field, none is. */
  readonly unmarked?: ReadonlyArray<number>
}

const marksIn = (first: Uint8Array): Marks => (asksForOutcomes([first]) ? (JSON.parse(decodeUtf8(annotationIn(first))) as Marks) : {})

/** The batch as a follower sends it. Its first command gets an annotation, so it also asks for outcomes. */
export const withMarks = <B extends { readonly commands: Commands }>(batch: B, isUnchanged: (command: Uint8Array) => boolean): B => {
  const [first, ...others] = batch.commands
  if (first === undefined) return batch
  const unmarked = batch.commands.flatMap((command, i) => (isUnchanged(contentIn(command)) ? [] : i))
  const annotation = encodeUtf8(JSON.stringify({ ...marksIn(first), unmarked }))
  return { ...batch, commands: [annotate(kindIn(first), contentIn(first), annotation), ...others] }
}

/** Tells whether the command at an index of a forwarded batch is marked. */
export const markedAmong = ([first]: Commands): ((index: number) => boolean) => {
  const { unmarked } = first === undefined ? {} : marksIn(first)
  return (index) => unmarked !== undefined && !unmarked.includes(index)
}
