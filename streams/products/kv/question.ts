import type { either } from 'fp-ts'
import { decodeUtf8, encodeUtf8 } from '../../../src/platform.js'
import { requestUserCodec } from '../../../src/products/kv/auth/codec.js'
import type { RequestUser } from '../../../src/products/kv/auth/commands.js'
import { type BadBytes, KvReader, Writer } from '../../../src/products/kv/bytes.js'
import { ascii, bytes, type Codec, nullable, tagged } from '../../../src/products/kv/codec.js'
import type { Membership } from '../../server/contract/membershipRequest.js'

/*
 * Questions of one server to another on behalf of a client (`raft.ask`). The server that answers checks the rights of
 * the user again. All answers are JSON, except the replies of the store (batchCodec.ts).
 */

/** A question of one server to another. The answer is what its comment says. */
export type Question =
  /** The reply to a request, which `encodeRequest` has written. */
  | { readonly _tag: 'Execute'; readonly request: Uint8Array }
  /** The first stages of a change of members. `name` is one that no other change has. */
  | { readonly _tag: 'ChangeMembers'; readonly name: string; readonly user: RequestUser | null; readonly change: Membership }
  /** The stages that came since the last answer; it waits until there is one. */
  | { readonly _tag: 'NextStages'; readonly name: string }
  /** How the transfer ended. With `to` null the leader chooses. */
  | { readonly _tag: 'Transfer'; readonly user: RequestUser | null; readonly to: string | null }
  /** The metrics of that server. */
  | { readonly _tag: 'ShowFigures' }
  /** The layout of the images that the server takes, or null. A leader asks this for itself. */
  | { readonly _tag: 'ShowLayout' }

export const encodeJson = (value: unknown): Uint8Array => encodeUtf8(JSON.stringify(value))

/** Undefined if these bytes are not JSON. */
export const decodeJson = (json: Uint8Array): unknown => {
  try {
    return JSON.parse(decodeUtf8(json))
  } catch {
    return undefined
  }
}

const change: Codec<Membership> = {
  write: (writer, membership) => writer.bytes(encodeJson(membership)),
  read: (reader) => {
    const membership = decodeJson(reader.bytes())
    if (membership === undefined) reader.fail('a change of members is JSON')
    return membership as Membership
  },
}

const user = nullable(requestUserCodec)

const questionCodec = tagged<Question>('question', {
  Execute: [0, { request: bytes }],
  ChangeMembers: [1, { name: ascii, user, change }],
  NextStages: [2, { name: ascii }],
  Transfer: [3, { user, to: nullable(ascii) }],
  ShowFigures: [4, {}],
  ShowLayout: [5, {}],
})

export const encodeQuestion = (question: Question): Uint8Array => {
  const writer = new Writer()
  questionCodec.write(writer, question)
  return writer.take()
}

/** The question in these bytes, or what is wrong with them. It never throws. */
export const decodeQuestion = (asked: Uint8Array): either.Either<BadBytes, Question> => {
  const reader = new KvReader(asked)
  return reader.done(questionCodec.read(reader))
}
