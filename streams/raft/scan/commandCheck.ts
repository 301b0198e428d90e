import { isStandardSchema, validated } from '../../../src/options/standardSchema.js'
import { decodeUtf8 } from '../../../src/platform.js'
import type { Code } from '../../../src/scan/code.js'
import { withoutConverted } from '../../../src/scan/convertedFields.js'
import { jsonIn } from '../../../src/scan/fields.js'
import { lostPaths } from '../../../src/scan/lostPaths.js'
import { bytesOf } from '../../../src/scan/replica.js'
import { unlessThrown } from '../../../src/thrown.js'
import { type Codec, schemaOf } from '../wire/codec.js'
import { outputOf } from '../wire/checkedJson.js'

type CommandCheck = Pick<Code, 'isUnchangedCommand' | 'checkCommand'>

/** How a server's codec judges a command that is encoded already. `src/scan/marks.ts` says when it does. */
export const commandCheckOf = <C>(codec: Codec<C>): CommandCheck => {
  const schema = schemaOf(codec)
  if (schema === null) return { isUnchangedCommand: () => true, checkCommand: () => undefined }
  if (isStandardSchema(schema))
    return {
      isUnchangedCommand: (command) => {
        const output = validated(schema, jsonIn(command), 'value')
        return output._tag === 'Right' && isJsonOf(output.right, command)
      },
      checkCommand: (command) => {
        const sent = jsonIn(command)
        refuseLoss(lostPaths(sent, outputOf(schema, sent)))
      },
    }
  return {
    isUnchangedCommand: (command) => strippedBy(codec, command).length === 0,
    checkCommand: (command) => refuseLoss(strippedBy(codec, command)),
  }
}

const isJsonOf = (value: unknown, command: Uint8Array): boolean => unlessThrown(() => JSON.stringify(value)) === decodeUtf8(command)

/** True if the bytes begin with `{` or `[`. */
const mayHaveFields = ([first]: Uint8Array): boolean => first === 0x7b || first === 0x5b

/** Empty also if the command cannot be searched, as a very deep one. If `decode` throws, the command fails anyway. */
const strippedBy = <C>({ encode, decode }: Codec<C>, command: Uint8Array): ReadonlyArray<string> =>
  unlessThrown(() => {
    if (!mayHaveFields(command)) return []
    const decoded = decode(command)
    // Most codecs change nothing, and this test is far cheaper than a search for keys.
    if (isJsonOf(decoded, command)) return []
    const written = jsonIn(encode(decoded))
    return lostPaths(
      withoutConverted(jsonIn(command), written, (json) => jsonIn(encode(decode(bytesOf(json))))),
      written,
    )
  }) ?? []

const refuseLoss = (paths: ReadonlyArray<string>): void => {
  if (paths.length > 0)
    throw new TypeError(
      `The leader's codec does not know these fields of the command: ${paths.join(', ')}. Send a field only while every member knows it (see stateMachineVersion).`,
    )
}
