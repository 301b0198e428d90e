import { either, function as F, option } from 'fp-ts'
import * as t from 'io-ts'
import { decodeUtf8Strictly } from '../../../../src/platform.js'
import type { Txn, TxnOp } from '../../../../src/products/kv/command.js'
import type { Compare } from '../../../../src/products/kv/compare.js'
import { LeaseId, Revision } from '../../../../src/products/kv/ids.js'
import { type Key, keyOfBytes, type KeyRange, single, withPrefix } from '../../../../src/products/service/key.js'
import type { KvAnswer } from '../../../../src/products/kv/result.js'
import { rangeCommand } from '../rangeOptions.js'
import { bytesOfValue, keyOfText } from '../text.js'
import type { BadText } from '../url.js'
import { commaSeparated } from '../../../base/http/chunks.js'
import { base64, bytesOf, piecesOfKeyValue, piecesOfRange } from './items.js'

/*
 * A transaction as JSON. Keys and values look as in answers; a value may also be `text`. Unknown fields are refused,
 * because with a misspelt condition a transaction would do what it should not.
 */

interface Base64Brand {
  readonly Base64: unique symbol
}
/** Node decodes any text and leaves out what is not base64, so other bytes would be written. */
const Base64 = t.brand(t.string, (text): text is t.Branded<string, Base64Brand> => base64(bytesOf(text)) === text, 'Base64')

const OfKey = t.partial({ key: t.string, keyBase64: Base64 })
const OfValue = t.partial({ text: t.string, value: Base64 })

/** Calls `make` with the key. Null if there is none. */
const onKey = <A>({ key, keyBase64 }: t.TypeOf<typeof OfKey>, make: (key: Key) => A): A | null => {
  if (keyBase64 !== undefined) return key === undefined ? make(keyOfBytes(bytesOf(keyBase64))) : null
  return key === undefined ? null : onText(key, make)
}

/** Calls `make` with the key of this text. Null if it is not valid text. */
export const onText = <A>(text: string, make: (key: Key) => A): A | null =>
  F.pipe(
    keyOfText(text),
    either.fold(() => null, make),
  )

/** Calls `make` with the value. Null if there is none. */
const onValue = <A>({ text, value }: t.TypeOf<typeof OfValue>, make: (value: Uint8Array) => A): A | null => {
  if (value !== undefined) return text === undefined ? make(bytesOf(value)) : null
  return text === undefined ? null : make(bytesOfValue(text))
}

/** One kind of object: its fields in words, and how it is read. Null if its fields are others. */
export interface Form<A> {
  readonly fields: string
  readonly read: (json: unknown) => A | null
}

/** `codec` is exact, so it leaves out unknown fields. Then their number differs. */
export const form = <Wire extends object, A>(fields: string, codec: t.Decoder<unknown, Wire>, make: (wire: Wire) => A | null): Form<A> => ({
  fields,
  read: (json) => {
    const decoded = codec.decode(json)
    return either.isRight(decoded) && Object.keys(decoded.right).length === Object.keys(json as Wire).length ? make(decoded.right) : null
  },
})

export const Typed = t.type({ type: t.string })
const WithPrefix = t.type({ type: t.string, prefix: t.string })

const Delete = t.exact(t.intersection([Typed, OfKey]))
const DeleteRange = t.exact(WithPrefix)
const Append = t.exact(t.intersection([Typed, OfKey, OfValue]))
const Put = t.exact(t.intersection([Typed, OfKey, OfValue, t.partial({ lease: LeaseId })]))
const Get = t.exact(t.intersection([Typed, OfKey, t.partial({ revision: Revision })]))
/** `RangeOptions`. */
const RangeFields = {
  limit: t.Int,
  revision: Revision,
  sortBy: t.keyof({ key: null, version: null, createRevision: null, modRevision: null, value: null }),
  descending: t.boolean,
  minModRevision: Revision,
  maxModRevision: Revision,
  minCreateRevision: Revision,
  maxCreateRevision: Revision,
  keysOnly: t.boolean,
  countOnly: t.boolean,
}
const Range = t.exact(t.intersection([WithPrefix, t.partial(RangeFields)]))

/** The operations by their `type`. These are the names of the methods of our own client. */
const operations = (rangeLimit: number): Readonly<Record<string, Form<TxnOp>>> => ({
  put: form('key, text (or value, in base64) and perhaps lease', Put, (wire) =>
    onKey(wire, (key) =>
      onValue(wire, (value) => ({ _tag: 'Put', key, value, prevKv: false, ...(wire.lease !== undefined && { lease: wire.lease }) })),
    ),
  ),
  append: form('key and text (or value, in base64)', Append, (wire) =>
    onKey(wire, (key) => onValue(wire, (value) => ({ _tag: 'Append', key, value, prevKv: false }))),
  ),
  delete: form('key', Delete, (wire) => onKey(wire, (key) => ({ _tag: 'Delete', range: single(key), prevKv: false }))),
  deleteRange: form('prefix', DeleteRange, ({ prefix }) =>
    onText(prefix, (start) => ({ _tag: 'Delete', range: withPrefix(start), prevKv: false })),
  ),
  get: form('key and perhaps revision', Get, (wire) => onKey(wire, (key) => ({ _tag: 'Get', key, revision: wire.revision ?? null }))),
  range: form(`prefix and perhaps ${Object.keys(RangeFields).join(', ')} (limit from 1 on)`, Range, ({ prefix, type: _, ...options }) => {
    const { limit = rangeLimit } = options
    return limit < 1 ? null : onText(prefix, (start) => rangeCommand(withPrefix(start), { ...options, limit }))
  }),
})

const Condition = t.exact(
  t.intersection([
    OfKey,
    OfValue,
    t.partial({
      relation: t.keyof({ '=': null, '!=': null, '<': null, '>': null }),
      exists: t.boolean,
      version: Revision,
      modRevision: Revision,
      createRevision: Revision,
      lease: LeaseId,
    }),
  ]),
)

const condition = form(
  'key, one of exists, text, value (in base64), version, modRevision, createRevision and lease, and perhaps relation (=, !=, < or >; not with exists)',
  Condition,
  (wire) => onKey(wire, (key) => comparison(wire, single(key))),
)

/** Null unless there is one field to compare. */
const comparison = (wire: t.TypeOf<typeof Condition>, range: KeyRange): Compare | null => {
  const { exists, text, value, version, modRevision, createRevision, lease, relation = '=' } = wire
  const compares: ReadonlyArray<Compare | null> = [
    exists === undefined ? null : { _tag: 'Version', range, relation: exists ? '>' : '=', operand: 0 },
    text === undefined ? null : { _tag: 'Value', range, relation, operand: bytesOfValue(text) },
    value === undefined ? null : { _tag: 'Value', range, relation, operand: bytesOf(value) },
    version === undefined ? null : { _tag: 'Version', range, relation, operand: version },
    modRevision === undefined ? null : { _tag: 'ModRevision', range, relation, operand: modRevision },
    createRevision === undefined ? null : { _tag: 'CreateRevision', range, relation, operand: createRevision },
    lease === undefined ? null : { _tag: 'Lease', range, relation, operand: lease },
  ]
  const [found = null, ...others] = compares.filter((compare) => compare !== null)
  return others.length > 0 || (exists !== undefined && wire.relation !== undefined) ? null : found
}

const Lists = t.exact(t.partial({ if: t.UnknownArray, then: t.UnknownArray, else: t.UnknownArray }))

const lists = form('if, then and else', Lists, (wire) => wire)

/** An example of a transaction. */
export const shape = '{ "if": [{ "key": "a", "exists": false }], "then": [{ "type": "put", "key": "a", "text": "1" }], "else": [] }'

/** The JSON in a body; none if it is not JSON in UTF-8. */
export const jsonIn = (body: Uint8Array): option.Option<unknown> =>
  option.tryCatch(() => JSON.parse(decodeUtf8Strictly(body).replace(/^\uFEFF/, '')) as unknown)

/** The lists of a transaction, still to be read: `txnIn` does that. */
export const listsIn = (body: Uint8Array): either.Either<BadText, t.TypeOf<typeof Lists>> =>
  F.pipe(
    jsonIn(body),
    either.fromOption(() => `The transaction is not JSON in UTF-8: send ${shape}.`),
    either.chain((json) => either.fromNullable(`A transaction has only the lists if, then and else: send ${shape}.`)(lists.read(json))),
  )

const conditionIn = (at: number, json: unknown): either.Either<BadText, Compare> =>
  either.fromNullable(`if[${at}] is not a condition: its fields are ${condition.fields}.`)(condition.read(json))

/** The transaction in these lists. A range without a limit has `rangeLimit`. */
export const txnIn = (wire: t.TypeOf<typeof Lists>, rangeLimit: number): either.Either<BadText, Txn> => {
  const forms = operations(rangeLimit)
  const operationsIn = (list: 'then' | 'else'): either.Either<BadText, ReadonlyArray<TxnOp>> =>
    either.traverseReadonlyArrayWithIndex((at, json: unknown) => {
      const type = Typed.is(json) && Object.hasOwn(forms, json.type) ? json.type : null
      return type === null
        ? either.left(`${list}[${at}] is not an operation: its type is ${Object.keys(forms).join(', ')}.`)
        : either.fromNullable(`${list}[${at}] is not a valid ${type}: besides type, its fields are ${forms[type]!.fields}.`)(
            forms[type]!.read(json),
          )
    })(wire[list] ?? [])
  return F.pipe(
    either.Do,
    either.apS('compares', either.traverseReadonlyArrayWithIndex(conditionIn)(wire.if ?? [])),
    either.apS('success', operationsIn('then')),
    either.apS('failure', operationsIn('else')),
    either.map((parts): Txn => ({ _tag: 'Txn', ...parts })),
  )
}

type Done = Extract<KvAnswer, { readonly _tag: 'TxnDone' }>

/** The answer to a transaction as JSON, in pieces. Each operation has the answer of its own path. */
export function* piecesOfDone({ succeeded, revision, answers }: Done): Generator<string> {
  yield `{"succeeded":${succeeded},"revision":${revision},"answers":[`
  yield* commaSeparated(answers, piecesOfAnswer)
  yield ']}'
}

const piecesOfAnswer = (answer: KvAnswer): Iterable<string> => {
  switch (answer._tag) {
    case 'Written':
      return [JSON.stringify({ revision: answer.revision })]
    case 'Deleted':
      return [JSON.stringify({ revision: answer.revision, deleted: answer.deleted })]
    case 'Got':
      return piecesOfGot(answer)
    case 'Ranged':
      return piecesOfRange(answer)
    default:
      throw new TypeError(`An operation of a transaction was answered with ${answer._tag}.`)
  }
}

function* piecesOfGot({ revision, kv }: Extract<KvAnswer, { readonly _tag: 'Got' }>): Generator<string> {
  yield `{"revision":${revision},"kv":`
  yield* kv === null ? ['null'] : piecesOfKeyValue(kv)
  yield '}'
}
