import { isBuffer, newBuffer } from '../platform.js'

/** The same bytes in memory of their own. A `Buffer` stays one, and any other kind becomes a `Uint8Array`. */
export const copyOfBytes = (bytes: Uint8Array, asBuffer = isBuffer(bytes)): Uint8Array => {
  const copy = asBuffer ? newBuffer(bytes.length) : new Uint8Array(bytes.length)
  copy.set(bytes)
  return copy
}

let hasMet = false

/** Bytes enter a state only from JSON, or through the check of a reducer's result. Both call this. */
export const noteBytes = (): void => void (hasMet = true)

/** False while no value of a store or a page can have bytes. So a program without any never searches for them. */
export const hasMetBytes = (): boolean => hasMet
