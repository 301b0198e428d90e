import { fillsOwnOutput, withSchemaDefaults } from '../../src/options/schemaDefaults.js'
import { isStandardSchema, outputIfValid, type StandardSchema } from '../../src/options/standardSchema.js'
import { decodeUtf8, encodeUtf8 } from '../../src/platform.js'
import { type AddedFields, findAddedFields, withoutAdded } from '../../src/scan/addedFields.js'
import type { Code } from '../../src/scan/code.js'
import { withoutConverted } from '../../src/scan/convertedFields.js'
import { jsonIn } from '../../src/scan/fields.js'
import { lostPaths } from '../../src/scan/lostPaths.js'
import { bytesOf } from '../../src/scan/replica.js'
import { mapPairs, missingIn, without } from '../../src/pairs.js'
import { unlessThrown } from '../../src/thrown.js'
import { type Codec, schemaOf } from '../wire/codec.js'
import { outputOf } from '../wire/checkedJson.js'
import { jsonOf } from '../wire/json.js'

type CommandCheck = Pick<Code, 'runAgain' | 'findAdded' | 'admitCommand'>

/** How a server's codec judges a command that is encoded already. `src/scan/marks.ts` says when it does. */
export const commandCheckOf = <C>(codec: Codec<C>): CommandCheck => {
  const schema = schemaOf(codec)
  if (schema === null) return { runAgain: () => 'Unchanged', findAdded: () => [], admitCommand: (command) => command }
  if (isStandardSchema(schema))
    return {
      runAgain: (command) => {
        if (isJsonOf(outputIfValid(schema, jsonIn(command)), command)) return 'Unchanged'
        return fillsOwnOutput(schema, jsonIn(command)) ? 'Filled' : 'Changed'
      },
      findAdded: (proposed, command) => (mayHaveFields(command) ? findDefaults(schema, proposed, command) : []),
      admitCommand: (command, { isChecked, mayFill, added }) => {
        if (!mayFill) return command
        const sent = jsonIn(command)
        const admitted = isChecked ? admit(schema, sent, added) : withSchemaDefaults(schema, sent, outputIfValid(schema, sent))
        return admitted === sent ? command : encodeUtf8(jsonOf(admitted, 'All'))
      },
    }
  // Such a codec fills in its defaults when it decodes.
  return {
    runAgain: (command) => (strippedBy(codec, command, []).length === 0 ? 'Unchanged' : 'Changed'),
    findAdded: () => [],
    admitCommand: (command, mark) => {
      if (mark.isChecked) refuseLoss(strippedBy(codec, command, mark.added))
      return command
    },
  }
}

/** If the schema has dropped fields, it may have made the new ones of them. A run without the dropped ones tells. */
const findDefaults = (schema: StandardSchema, proposed: unknown, command: Uint8Array): AddedFields => {
  const output = jsonIn(command)
  const added = findAddedFields(proposed, output)
  if (added.length === 0) return added
  const kept = mapPairs(proposed, output, (own, other) =>
    without(
      own,
      missingIn(other, own).filter((key) => own[key] !== undefined),
    ),
  )
  return kept === proposed || isJsonOf(outputIfValid(schema, kept), command) ? added : []
}

/** A marked command without the added fields that this schema does not know, and with the defaults of this schema. */
const admit = (schema: StandardSchema, sent: unknown, added: AddedFields): unknown => {
  const known = added.length === 0 ? sent : withoutAdded(sent, added, knownPartOf(schema, sent, added))
  const output = outputOf(schema, known)
  refuseLoss(lostPaths(known, output))
  return withSchemaDefaults(schema, known, output)
}

/** A strict schema refuses a field that it does not know, so it gets a second try without the added ones. */
const knownPartOf = (schema: StandardSchema, sent: unknown, added: AddedFields): unknown =>
  outputIfValid(schema, sent) ?? outputOf(schema, withoutAdded(sent, added))

const isJsonOf = (value: unknown, command: Uint8Array): boolean => unlessThrown(() => JSON.stringify(value)) === decodeUtf8(command)

/** True if the bytes begin with `{` or `[`. */
const mayHaveFields = ([first]: Uint8Array): boolean => first === 0x7b || first === 0x5b

/** Empty also if the command cannot be searched, as a very deep one. If `decode` throws, the command fails anyway. */
const strippedBy = <C>({ encode, decode }: Codec<C>, command: Uint8Array, added: AddedFields): ReadonlyArray<string> =>
  unlessThrown(() => {
    if (!mayHaveFields(command)) return []
    const decoded = decode(command)
    // Most codecs change nothing, and this test is far cheaper than a search for keys.
    if (isJsonOf(decoded, command)) return []
    const written = jsonIn(encode(decoded))
    return lostPaths(
      withoutConverted(withoutAdded(jsonIn(command), added, written), written, (json) => jsonIn(encode(decode(bytesOf(json))))),
      written,
    )
  }) ?? []

const refuseLoss = (paths: ReadonlyArray<string>): void => {
  if (paths.length > 0)
    throw new TypeError(
      `The leader's codec does not know these fields of the command: ${paths.join(', ')}. Send a field only while every member knows it (see stateMachineVersion).`,
    )
}
