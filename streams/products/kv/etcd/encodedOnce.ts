import type { Message } from './protobuf.js'

/** The same message. A value is encoded once, however often it is written into others. */
export const encodedOnce = <A extends object>(one: Message<A>): Message<A> => {
  const encoded = new WeakMap<A, Uint8Array>()
  return {
    ...one,
    write: (writer, value) => {
      const known = encoded.get(value) ?? one.encode(value)
      encoded.set(value, known)
      writer.bytes(known)
    },
  }
}
