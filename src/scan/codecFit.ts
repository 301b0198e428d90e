import { either } from 'fp-ts'
import { freeze } from 'immer'
import type { Code } from './code.js'
import { fieldsOf, isPlainRecord, jsonIn, lacks, partAt } from './fields.js'
import { type LostKeys, lostKeys } from './lostKeys.js'
import { areEqual, dataOf, type Replica } from './replica.js'
import { shareParts } from './sharing.js'
import { messageOf } from '../thrown.js'

/** How the codec of one server fits a state that other code may have stored. `state` is for the next reducer. */
export type CodecFit<S = unknown> =
  /** `isShorter`: the encoding is not JSON and has shrunk, so fields may be lost unseen. */
  | { readonly _tag: 'Keeps'; readonly state: S; readonly isShorter?: boolean }
  /** `unstripped` is there if only `encode` strips the keys. A command that converts them needs that state. */
  | { readonly _tag: 'Erases'; readonly state: S; readonly lost: LostKeys; readonly unstripped?: S }
  /** `encode` throws or changes a value. Only a command that mends the state can succeed. */
  | { readonly _tag: 'Refuses'; readonly state: S; readonly why: string }
  /** It would lose the field of a later seed, which the leader cannot put back. All commands fail. */
  | { readonly _tag: 'Drops'; readonly why: string }
  | { readonly _tag: 'Unreadable'; readonly why: string }

export const lossOfRefusal = 1e12

/** A server with a lower loss is the better leader. Servers send each other these numbers, so they are a format. */
export const lossOf = (fit: CodecFit): number =>
  fit._tag === 'Erases' ? fit.lost.count : { Keeps: 0, Refuses: lossOfRefusal, Drops: 2e12, Unreadable: 3e12 }[fit._tag]

/** Passes the stored state through this server's codec, unless this server has written it. */
export const codecFitOf = <S>(code: Code<S>, replica: Replica<S>): CodecFit<S> => {
  const { value } = replica
  if (either.isLeft(value))
    return { _tag: 'Unreadable', why: `The leader cannot decode the state: deploy a codec that can. ${code.describe(value.left).text}` }
  if (code.isJson || isFromOwnCodec(replica)) return { _tag: 'Keeps', state: value.right }
  try {
    return rewrite(code, replica, value.right)
  } catch (thrown) {
    // An `encode` that throws for every state throws for the seed too.
    const state = either.tryCatch(() => withoutLaterFields(code, replica, value.right), messageOf)
    return { _tag: 'Refuses', state: either.isRight(state) ? state.right : value.right, why: code.describe(thrown).text }
  }
}

/** The same for a codec that may have begun or ceased to throw. It may refuse even a state that it has written. */
export const recheckedFitOf = <S>(code: Code<S>, replica: Replica<S>): CodecFit<S> => {
  const fit = codecFitOf(code, replica)
  if (code.isJson || !isFromOwnCodec(replica) || fit._tag !== 'Keeps') return fit
  try {
    code.decode(code.encode(fit.state))
    return fit
  } catch (thrown) {
    return { _tag: 'Refuses', state: fit.state, why: code.describe(thrown).text }
  }
}

const isFromOwnCodec = ({ isOwn, origin }: Replica): boolean => isOwn === true || origin === 'Seed'

const rewrite = <S>(code: Code<S>, replica: Replica<S>, decoded: S): CodecFit<S> => {
  const { added, later } = replica.fields
  const stored = dataOf(code, replica)
  const written = code.encode(decoded)
  if (replica.stored !== undefined && areEqual(stored, written)) return { _tag: 'Keeps', state: decoded }
  const restored = code.decode(written)
  code.checkValues(decoded, restored)
  const state = shareParts(decoded, restored)

  const before = jsonIn(stored)
  const after = jsonIn(written)
  const rules = { seed: code.seed, exempt: [...added, ...later] }
  const inEncode = lostKeys(decoded, restored, { ...rules, allowsRenames: false })
  const inJson = lostKeys(before, after, { ...rules, allowsRenames: true })
  const lost = inEncode.count > inJson.count ? inEncode : inJson
  const isShorter = written.length < stored.length

  const dropped = droppedFields(replica, state, { before, after, hasShrunk: isShorter || lost.count > 0 }).join(', ')
  if (dropped !== '')
    return {
      _tag: 'Drops',
      why: `The leader's codec would drop a field that a later seed has added (${dropped}): deploy code whose seed has it.`,
    }
  if (lost.count > 0)
    return { _tag: 'Erases', state, lost, ...(inEncode.count > 0 && { unstripped: withoutLaterFields(code, replica, decoded) }) }
  return { _tag: 'Keeps', state, isShorter: isShorter && (before === undefined || after === undefined) }
}

/** The stored and the rewritten encoding. Each is undefined unless it is JSON. */
interface Encodings {
  readonly before: unknown
  readonly after: unknown
  readonly hasShrunk: boolean
}

/** The leader can put the field of a later seed back only at the top level of JSON. */
const droppedFields = (
  { fields, deleted = [] }: Replica,
  state: unknown,
  { before, after, hasShrunk }: Encodings,
): ReadonlyArray<string> => {
  const known = new Set([...fieldsOf(state), ...(fields.history ?? []).flat()])
  const isFlat = isPlainRecord(before) && fieldsOf(before).every((field) => known.has(field))
  const isDropped = (field: string): boolean => {
    const isAtTop = partAt(before, field) !== undefined
    if (isAtTop && lacks(after, field)) return false
    return isFlat ? isAtTop && !isPlainRecord(after) : hasShrunk && !deleted.includes(field)
  }
  return fields.later.filter((field) => lacks(state, field) && isDropped(field))
}

/** A schema may strip these fields, which would fail the command. The leader puts them back afterwards. */
const withoutLaterFields = <S>(code: Code<S>, replica: Replica<S>, state: S): S => {
  const { stored, fields } = replica
  if (stored === undefined || fields.later.length === 0 || !isPlainRecord(state) || !isPlainRecord(jsonIn(code.encode(code.seed))))
    return state
  const hidden = fieldsOf(jsonIn(dataOf(code, replica))).filter((field) => fields.later.includes(field))
  return freeze(Object.fromEntries(Object.entries(state).filter(([field]) => !hidden.includes(field)))) as S
}
