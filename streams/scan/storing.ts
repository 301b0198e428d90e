import { InvalidOption } from '../../src/options/invalidOption.js'
import type { Code } from '../../src/scan/code.js'
import { readerOf } from '../../src/scan/forReaders.js'
import { freezeState } from '../../src/scan/freezing.js'
import { layoutOf } from '../../src/scan/layout.js'
import { describeThrown } from '../base/text/thrown.js'
import { decodedBy, type IoTsCodec } from '../wire/checkedJson.js'
import { type Codec, commandBytes, json, schemaOf } from '../wire/codec.js'
import { compareValues, type RoundTrip, throughCodec, throughJson } from './roundTrip.js'

/** How a scan stores its state. The states that it decodes are frozen, and share no bytes. */
export interface Storing<S> extends Pick<Code<S>, 'isJson' | 'layout' | 'encode' | 'decode' | 'forReaders' | 'seedData'> {
  readonly roundTrip: RoundTrip
}

/** Reads the option `codec` of `scanMachine`. Throws `InvalidOption` if the codec refuses the seed. */
export const storingOf = <S>(option: Codec<S> | IoTsCodec<S> | undefined, seed: S): Storing<S> => {
  const given = option === undefined ? json<S>() : isIoTs(option) ? json(option) : option
  const schema = schemaOf(given)
  const codec: Pick<Code<S>, 'encode' | 'decode'> = {
    encode: (state) => commandBytes(given, state),
    decode: (data, parsed) =>
      freezeState(parsed === undefined ? given.decode(new Uint8Array(data)) : (decodedBy(schema as IoTsCodec<unknown>, parsed) as S)),
  }
  const isJson = option === undefined
  const roundTrip = isJson ? throughJson : throughCodec(codec)
  return {
    ...codec,
    isJson,
    roundTrip,
    layout: layoutOf(schema),
    forReaders: readerOf(schema, compareValues),
    seedData: encodeSeed(seed, codec, roundTrip),
  }
}

const isIoTs = <S>(codec: Codec<S> | IoTsCodec<S>): codec is IoTsCodec<S> => 'validate' in codec

const encodeSeed = <S>(seed: S, codec: Codec<S>, roundTrip: RoundTrip): Uint8Array => {
  try {
    return codec.encode(roundTrip(seed))
  } catch (error) {
    throw new InvalidOption('seed', `cannot be stored in a snapshot (${describeThrown(error).replace(/\.$/, '')})`)
  }
}
