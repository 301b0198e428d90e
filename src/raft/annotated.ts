import * as Kind from './annotatedKinds.js'

/*
 * The leader of a `scanMachine` annotates each command with its outcome. Every server can take the annotation off, so
 * a member without the `scanMachine` still reads commands and snapshots.
 *
 *   mark (8) | kind (1) | length of the annotation (4) | content | annotation
 */

const mark = [0xff, 0x72, 0x78, 0x73, 0x9c, 0x3e, 0xd1, 0x06]

export const headerBytes = 13

export const noBytes: Uint8Array = new Uint8Array(0)

const isMarked = (bytes: Uint8Array): boolean => {
  let at = 0
  while (at < mark.length && bytes[at] === mark[at]) at++
  return at === mark.length
}

/** The length that a header announces. */
export const annotationBytesIn = (bytes: Uint8Array): number =>
  ((bytes[9]! << 24) | (bytes[10]! << 16) | (bytes[11]! << 8) | bytes[12]!) >>> 0

const contentEnd = (bytes: Uint8Array): number => bytes.length - annotationBytesIn(bytes)

/** The bytes of the kind `Plain`, with room for an annotation. */
const wrap = (content: Uint8Array, room = 0): Uint8Array => {
  const bytes = new Uint8Array(headerBytes + content.length + room)
  bytes.set(mark)
  bytes.set(content, headerBytes)
  return bytes
}

/** An annotation with a greater `length` ends with room, which the caller fills. */
export const annotate = (kind: number, content: Uint8Array, annotation = noBytes, length = annotation.length): Uint8Array => {
  const bytes = wrap(content, length)
  bytes.set([kind, length >>> 24, length >>> 16, length >>> 8, length], mark.length)
  bytes.set(annotation, headerBytes + content.length)
  return bytes
}

/** A user's own bytes may begin with the mark. They are wrapped then, so that no server takes them for an outcome. */
export const escapeMark = (bytes: Uint8Array): Uint8Array => (isMarked(bytes) ? wrap(bytes) : bytes)

/** True if the bytes have the mark, and less than their header announces. */
export const isCutOff = (bytes: Uint8Array): boolean => isMarked(bytes) && (bytes.length < headerBytes || contentEnd(bytes) < headerBytes)

export const kindIn = (bytes: Uint8Array): number => (isMarked(bytes) ? bytes[8]! : Kind.Plain)

export const hasCommand = (bytes: Uint8Array): boolean => kindIn(bytes) < Kind.State

/** True for a command whose leader has not reduced it. */
export const lacksOutcome = (entry: Uint8Array): boolean => kindIn(entry) <= Kind.Resent

export const hasKey = (command: Uint8Array): boolean => kindIn(command) === Kind.Keyed || kindIn(command) === Kind.KeyedResent

/** The command in an entry, or the state in a snapshot. It is a copy, because a codec may read its whole `buffer`. */
export const contentIn = (bytes: Uint8Array): Uint8Array =>
  isMarked(bytes) ? new Uint8Array(bytes.subarray(headerBytes, contentEnd(bytes))) : bytes

export const annotationIn = (bytes: Uint8Array): Uint8Array => bytes.subarray(contentEnd(bytes))

/*
 * A batch asks for outcomes if its first command has an annotation. The leader of a scan takes that annotation off, and
 * any other leader refuses the batch. A command with an idempotency key has an annotation already.
 */

const emptyJson = /* @__PURE__ */ Uint8Array.of(0x7b, 0x7d)

export const asksForOutcomes = ([first]: ReadonlyArray<Uint8Array>): boolean =>
  first !== undefined && isMarked(first) && (lacksOutcome(first) || hasKey(first)) && annotationIn(first).length > 0

export const askingForOutcomes = <B extends { readonly commands: ReadonlyArray<Uint8Array> }>(batch: B): B => ({
  ...batch,
  commands: batch.commands.map((command, i) =>
    i > 0 || hasKey(command) ? command : annotate(kindIn(command), contentIn(command), emptyJson),
  ),
})
