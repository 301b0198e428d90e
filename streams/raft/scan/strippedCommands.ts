import { decodeUtf8 } from '../../../src/platform.js'
import { isPlainRecord, jsonIn } from '../../../src/scan/fields.js'
import { lostKeys } from '../../../src/scan/lostKeys.js'
import type { Codec } from '../wire/codec.js'

const rules = { seed: undefined, exempt: [], allowsRenames: true }

/** True if the bytes begin with `{` or `[`. */
const mayHaveFields = ([first]: Uint8Array): boolean => first === 0x7b || first === 0x5b

/** Most codecs change nothing, and this test is far cheaper than a search for keys. */
const isUnchanged = (proposed: Uint8Array, decoded: unknown): boolean => {
  try {
    return JSON.stringify(decoded) === decodeUtf8(proposed)
  } catch {
    return false // The codec has made a value such as a bigint.
  }
}

/** The paths of the fields that another release has put into a command, and that this codec has stripped from it. */
export const strippedFields = <C>(codec: Codec<C>, proposed: Uint8Array, decoded: C): ReadonlyArray<string> => {
  if (!mayHaveFields(proposed) || !(isPlainRecord(decoded) || Array.isArray(decoded))) return []
  try {
    if (isUnchanged(proposed, decoded)) return []
    const sent = jsonIn(proposed)
    // A field that `encode` writes again, such as the number of a format, belongs to the encoding.
    return lostKeys(sent, decoded, rules).count === 0 ? [] : lostKeys(sent, jsonIn(codec.encode(decoded)), rules).paths
  } catch {
    // A command that cannot be searched, such as a very deep one, must still run.
    return []
  }
}

export const strippedCommand = (paths: ReadonlyArray<string>): string =>
  `This server's codec has stripped fields that it does not know from a command (${paths.join(', ')}), so its reducer does not see them. ` +
  'Send a new field only when every member knows it (see stateMachineVersion). Repeats are not logged.'
