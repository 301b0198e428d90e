import { jsonIn } from '../../../src/scan/fields.js'
import { lostKeys } from '../../../src/scan/lostKeys.js'
import type { Codec } from '../wire/codec.js'

const rules = { seed: undefined, exempt: [], allowsRenames: true }

/** The paths of the fields that another release has put into a command, and that this codec has stripped from it. */
export const strippedFields = <C>(codec: Codec<C>, proposed: Uint8Array, decoded: C): ReadonlyArray<string> => {
  const sent = jsonIn(proposed)
  const { paths } = lostKeys(sent, decoded, rules)
  if (paths.length === 0) return paths
  try {
    // A field that `encode` writes again, such as the number of a format, belongs to the encoding.
    return lostKeys(sent, jsonIn(codec.encode(decoded)), rules).paths
  } catch {
    return paths
  }
}

export const strippedCommand = (paths: ReadonlyArray<string>): string =>
  `This server's codec has stripped fields that it does not know from a command (${paths.join(', ')}), so its reducer does not see them. ` +
  'Send a new field only when every member knows it (see stateMachineVersion). Repeats are not logged.'
