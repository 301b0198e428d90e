import { either } from 'fp-ts'
import { areSameBytes } from '../platform.js'
import { isInstance } from '../thrown.js'
import type { TimeSliced } from '../timeSlices.js'
import { withFilledFields } from '../pairs.js'
import { isBytes } from '../values/plain.js'
import type { Checked, Code, Forms } from './code.js'
import { withoutConverted } from './convertedFields.js'
import { isPlainRecord, lacks, partAt } from '../records.js'
import { jsonIn } from './fields.js'
import { freezeState } from './freezing.js'
import { lostPaths } from './lostPaths.js'
import { bytesOf, decodeState, type Replica } from './replica.js'
import { shareParts } from './sharing.js'
import { convertInSlices } from './slices.js'
import { carriesRow, carryingUnknown, type Symbols, withCarried } from './unknownFields.js'

/*
 * Other code may have stored the state. So a new leader writes it back once, in memory, before it runs a reducer. It
 * writes to the log only if its codec accepts the state, and no stored field gets lost.
 */

/** How the codec of one server fits a stored state. */
export type CodecFit<S = unknown> =
  /** `hasDefaults`: the codec has added fields that the log lacks. */
  | { readonly _tag: 'Fits'; readonly checked: Checked<S>; readonly hasDefaults?: boolean }
  /** `Unreadable`: `decode` throws. `Unwritable`: `encode` throws, changes a value, or would lose a field. */
  | { readonly _tag: 'Unreadable' | 'Unwritable'; readonly why: string }

class LostFields extends Error {}

/** What the slices of one check have found so far. */
interface Found {
  readonly symbols: Symbols
  hasDefaults: boolean
}

export function* codecFitOf<S>(code: Code<S>, replica: Replica<S>): TimeSliced<CodecFit<S>> {
  if (either.isLeft(replica.value))
    return {
      _tag: 'Unreadable',
      why: `The leader cannot decode the state: deploy a codec that can. ${code.describe(replica.value.left).text}`,
    }
  const state = replica.value.right
  if (code.isJson) return { _tag: 'Fits', checked: { state, stored: state, carries: false } }
  try {
    const found: Found = { symbols: new Map(), hasDefaults: false }
    const stored = storedToCheck(code, replica, state)
    const forms = yield* convertInSlices(code.layout, { state, stored }, (slice) => rewrite(code, replica, slice, found))
    return { _tag: 'Fits', checked: { ...(forms as Forms<S>), carries: found.symbols.size > 0 }, hasDefaults: found.hasDefaults }
  } catch (thrown) {
    const why = isInstance(thrown, LostFields)
      ? `The leader's codec would drop stored fields (${thrown.message}): deploy a codec that knows or keeps them.`
      : `The leader's codec refuses the stored state: deploy a codec that accepts it. ${withAdvice(code.describe(thrown).text)}`
    return { _tag: 'Unwritable', why }
  }
}

/** The error of a schema names its fields by paths such as `value.jobs.0.payload`. */
const withAdvice = (error: string): string =>
  /value\.\S+:/.test(error) ? `Allow this field as it is stored, or make it optional if it is absent. ${error}` : error

/** A checked state with the parts of an equal replica, because `distinctUntilChanged()` relies on their identity. */
export const sharingWith = <S>({ value, stored }: Replica<S>, checked: Checked<S>): Checked<S> => ({
  ...checked,
  state: shareParts(either.toUnion(value), checked.state),
  stored: shareParts(stored, checked.stored),
})

/** The stored state in the form in which this codec writes it: as JSON if it has a layout, and else as bytes. */
const storedToCheck = <S>(code: Code<S>, { origin, stored }: Replica<S>, state: S): unknown => {
  const given = stored ?? (origin === 'Seed' ? code.seedData : encodeWhole(code, state))
  if (code.layout === null) return bytesOf(given)
  return isBytes(given) ? shareParts(state, freezeState(jsonIn(given))) : given
}

const encodeWhole = <S>(code: Code<S>, state: S): Uint8Array => {
  const data = code.encode(state)
  refuseLoss(lostPaths(state, code.decode(data), code.seed))
  return data
}

const refuseLoss = (paths: ReadonlyArray<string>): void => {
  if (paths.length > 0) throw new LostFields(paths.join(', '))
}

/** The readers' state `seen` only lends its unchanged parts, because a reader may have changed a `Date` in it. */
const rewrite = <S>(code: Code<S>, replica: Replica<S>, { state: seen, stored }: Forms, found: Found): Forms => {
  const data = bytesOf(stored)
  const decoded = decodeState(code, data, replica.fields)
  const written = code.encode(decoded)
  if (areSameBytes(data, written)) return { state: shareParts(seen, decoded), stored }
  const restored = code.decode(written)
  code.checkValues(decoded, restored)
  // The next leader checks what this one stores, and a schema may refuse its own default.
  code.checkValues(restored, code.decode(code.encode(restored)))
  const state = shareParts(seen, restored)
  const before = jsonIn(data)
  const after = jsonIn(written)
  const hasShrunk = written.length < data.length
  if (!isPlainRecord(before) || !isPlainRecord(after)) refuseLoss(droppedLaterFields(replica, state, before, hasShrunk))
  if (before === undefined || after === undefined) {
    refuseLoss(lostPaths(decoded, restored, code.seed))
    if (hasShrunk) code.warnOnce(shorterEncoding)
    return { state, stored: written }
  }
  found.hasDefaults ||= withFilledFields(before, after) !== before
  const whole = keepUnknown(code, replica, before, { state, stored: after }, found.symbols)
  if (code.layout !== null) return { ...whole, stored: shareParts(stored, shareParts(whole.state, whole.stored)) }
  return { ...whole, stored: whole.stored === after ? written : bytesOf(whole.stored) }
}

/** Gives both forms the fields of the former JSON that the codec has left out. */
const keepUnknown = <S>(code: Code<S>, { fields }: Replica<S>, former: unknown, written: Forms, symbols: Symbols): Forms => {
  const kept = withoutConverted(former, written.stored, (json) => jsonIn(code.encode(decodeState(code, bytesOf(json), fields))))
  const state = freezeState(carryingUnknown(written.state, written.stored, kept, symbols))
  const stored = carriesRow(code.layout, state) ? written.stored : withCarried(written.stored, state).json
  refuseLoss(lostPaths(kept, stored, code.seed))
  return { state, stored: freezeState(stored) }
}

/** Where the encoding shows no fields, only the history of the seeds tells that one is missing. */
const droppedLaterFields = (
  { fields, deleted = [] }: Replica,
  state: unknown,
  before: unknown,
  hasShrunk: boolean,
): ReadonlyArray<string> =>
  fields.later.filter((field) => lacks(state, field) && (partAt(before, field) !== undefined || (hasShrunk && !deleted.includes(field))))

const shorterEncoding =
  "The leader's codec writes the stored state in fewer bytes. They are not JSON, so if its `decode` leaves out fields, rxraft cannot keep them."
