import { type Checked, type Code, InvalidState } from '../../src/scan/code.js'
import { partialStateOf } from '../../src/scan/partialState.js'
import { jsonIn } from '../../src/scan/fields.js'
import { freezeState } from '../../src/scan/freezing.js'
import { bytesOf } from '../../src/scan/replica.js'
import { shareParts } from '../../src/scan/sharing.js'
import { allCarryingLike, withCarried, withoutReplaced } from '../../src/scan/unknownFields.js'
import { isInstance } from '../../src/thrown.js'
import { mutablePartsOf } from './mutableParts.js'
import { checkValues, compare, compareValues, unlessRefused } from './roundTrip.js'

type StateCodec<S> = Pick<Code<S>, 'encode' | 'decode' | 'layout'>

/** Passes the state after a command through its codec, which sees only the changed rows. Throws `InvalidState`. */
export const writeChange = <S>(codec: StateCodec<S>, before: Checked<S>, next: S): Checked<S> => {
  const { value, graft } = partialStateOf(codec.layout, next, before.state)
  try {
    const written = write(codec, value as S, before.carries)
    const state = freezeState(graft(written.state, before.state) as S, before.state)
    const stored = codec.layout === null ? written.stored : graft(written.stored, before.stored)
    return { state, stored, carries: before.carries, dates: before.dates?.after(state, written.mutable) }
  } catch (thrown) {
    if (value === next || !isInstance(thrown, InvalidState) || !/[.[]\d/.test(thrown.message)) throw thrown
    throw new InvalidState(`${thrown.message.replace(/\.$/, '')}. An index counts only the changed rows.`, { cause: thrown.cause })
  }
}

/** The frozen state as the codec gives it back, its stored form, and the parts of it that cannot be frozen. */
const write = <S>(
  codec: StateCodec<S>,
  value: S,
  carries: boolean,
): Pick<Checked<S>, 'state' | 'stored'> & { readonly mutable: object[] } => {
  const isPatched = codec.layout !== null
  const data = unlessRefused(() => codec.encode(value))
  const json = isPatched || carries ? jsonIn(data) : undefined
  // A patch cannot tell -0 from 0, so the state becomes what the patched JSON gives.
  const restored = unlessRefused(() => codec.decode(isPatched ? bytesOf(json) : data))
  const isIdentical = compare(value, restored, []) === 'identical'
  // The next leader encodes what it reads. A schema may accept a field that is `undefined`, and refuse its absence.
  if (!isIdentical)
    checkValues(
      restored,
      unlessRefused(() => codec.decode(codec.encode(restored))),
    )
  const mutable = isPatched ? mutablePartsOf(restored) : []
  // Where it can, the state itself stays, so that its unchanged parts keep their identity.
  const isKept = isIdentical && mutable.length === 0
  const given = isKept ? value : allCarryingLike(shareParts(value, restored), value)
  const state = carries ? withoutReplaced(given, json) : given
  const whole = carries ? withUnknownFields(codec, json, state) : json
  if (isPatched) return { state, stored: shareParts(state, freezeState(whole)), mutable }
  return { state, stored: whole === json ? data : bytesOf(whole), mutable }
}

/** An object may have moved to a place where its fields cannot be stored, or where the codec reads or refuses them. */
const withUnknownFields = <S>({ encode, decode }: StateCodec<S>, written: unknown, state: S): unknown => {
  const { json, isComplete } = withCarried(written, state)
  const readsSame = (): boolean =>
    compareValues(
      unlessRefused(() => decode(encode(decode(bytesOf(json))))),
      state,
    ) !== 'different'
  if (isComplete && (json === written || readsSame())) return json
  throw new InvalidState(
    'The command moves stored fields that the codec does not know to a place where it cannot keep them: deploy a codec that knows them, or build that object from its known fields.',
  )
}
