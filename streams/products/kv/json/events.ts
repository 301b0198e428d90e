import { either, function as F } from 'fp-ts'
import * as t from 'io-ts'
import { LeaseId, Revision } from '../../../../src/products/kv/ids.js'
import { type Key, keyOfBytes } from '../../../../src/products/service/key.js'
import { decodePiece, encodePiece } from '../url.js'
import { keyOfText } from '../text.js'
import type { WatchedPart, WatchEvent, WatchMessage } from '../transport.js'

/* Decodes the events of a watch for its client, from the JSON that wireItems.ts makes. Browsers load this too. */

const WireKey = t.union([t.type({ key: t.string }), t.type({ keyBase64: t.string })])
const Put = t.intersection([
  WireKey,
  t.type({ type: t.literal('put'), value: t.string, createRevision: Revision, modRevision: Revision, version: Revision }),
  t.partial({ lease: LeaseId }),
])
const Delete = t.intersection([WireKey, t.type({ type: t.literal('delete') })])
const Changed = t.type({ revision: Revision, events: t.array(t.union([Put, Delete])) })

const keyOf = (wire: t.TypeOf<typeof WireKey>): either.Either<unknown, Key> =>
  'keyBase64' in wire ? either.right(keyOfBytes(Uint8Array.fromBase64(wire.keyBase64))) : keyOfText(wire.key)

const eventOf = (event: t.TypeOf<typeof Put> | t.TypeOf<typeof Delete>): either.Either<unknown, WatchEvent> =>
  F.pipe(
    keyOf(event),
    either.map((key): WatchEvent => {
      if (event.type === 'delete') return { _tag: 'Delete', key }
      const { value, createRevision, modRevision, version, lease } = event
      const kv = { key, value: Uint8Array.fromBase64(value), createRevision, modRevision, version }
      return { _tag: 'Put', kv: lease === undefined ? kv : { ...kv, lease } }
    }),
  )

/** The JSON in `text`, if it is an `A`. */
const decodeJson = <A>(codec: t.Decoder<unknown, A>, text: string): either.Either<unknown, A> =>
  F.pipe(
    either.tryCatch((): unknown => JSON.parse(text), String),
    either.chainW((json) => codec.decode(json)),
  )

/** The message in the data of an event; null if the data is not valid. */
export const messageIn = (data: string): WatchMessage | null =>
  F.pipe(
    decodeJson(Changed, data),
    either.chain(({ revision, events }) =>
      F.pipe(
        either.tryCatch(() => events.map(eventOf), String),
        either.chain(either.sequenceArray),
        either.map((decoded) => ({ revision, events: decoded })),
      ),
    ),
    either.getOrElseW(() => null),
  )

const Parts = t.array(
  t.intersection([t.type({ prefix: t.string, group: t.number }), t.partial({ switchedAt: Revision, isBehind: t.literal(true) })]),
)

type PartsOfMessage = Pick<WatchMessage, 'parts' | 'isBehind'>

/** The parts of a range that other groups hold. Each prefix is percent-encoded, as in a URL. */
export const jsonOfParts = ({ parts = [], isBehind }: PartsOfMessage): string =>
  JSON.stringify(parts.map(({ prefix, group, switchedAt }) => ({ prefix: encodePiece(prefix), group, switchedAt, isBehind })))

/** Null if the data is not valid. */
export const partsIn = (data: string): PartsOfMessage | null =>
  F.pipe(
    decodeJson(Parts, data),
    either.chainW((parts) =>
      F.pipe(
        parts,
        either.traverseArray(({ prefix, group, switchedAt }) =>
          either.map((key: Key): WatchedPart => ({ prefix: key, group, ...(switchedAt !== undefined && { switchedAt }) }))(
            decodePiece(prefix),
          ),
        ),
        either.map((all): PartsOfMessage => ({ parts: all, ...(parts[0]?.isBehind && { isBehind: true }) })),
      ),
    ),
    either.getOrElseW(() => null),
  )

const CompactedTo = t.type({ compactRevision: Revision })

/** The beginning of the history, from a text that says that it was compacted; null for any other text. */
export const compactRevisionIn = (data: string): Revision | null =>
  F.pipe(
    decodeJson(CompactedTo, data),
    either.fold(
      () => null,
      ({ compactRevision }) => compactRevision,
    ),
  )
