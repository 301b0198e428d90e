import type { Writable } from 'node:stream'
import { printableLines } from '../streams/base/text/printable.js'

/**
 * Writes, and waits for a slow reader, so that printed text does not fill the memory. Without a reader it does not
 * wait. A text cannot steer a terminal; bytes stay as they are.
 */
export const print = (stream: Writable, text: string | Uint8Array): Promise<void> =>
  new Promise((resolve) => {
    if (stream.write(typeof text === 'string' ? printableLines(text) : text, () => resolve())) resolve()
  })
