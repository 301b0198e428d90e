import { entryIn } from '../client/jsonLines.js'
import type { Command } from '../command.js'
import { loadLines } from './load.js'

/** A value of 16 MiB has fewer bytes than this, even if JSON writes each as `\u0000`. The store names its own limit. */
const maxBytes = 100 << 20

/** `rxraft import FILE`: puts the lines of `rxraft export`. */
export const importKeys: Command = (call) =>
  loadLines(call, { maxBytes, entryIn: (line) => (line.text.trim() === '' ? null : entryIn(line)) })
