import { either } from 'fp-ts'
import type { RequestUser } from './auth/commands.js'
import { type BadBytes, KvReader, Writer } from './bytes.js'
import type { KvRequest } from './command.js'
import { historyIdCodec } from './codec.js'
import { requestUserCodec } from './auth/codec.js'
import { callerCodec, commandCodec } from './commandCodec.js'
import { isDeep } from './versions.js'

/** Stands before the id of a history, where a request names one. No caller has this code. */
const inHistory = 16
const historyIdBytes = 8
/** Stands before the user of a request, where it has one. */
const byUser = 17
/**
 * Stands before a transaction that is nested deeper than the first releases read. Logs may hold such ones without this
 * byte, which no server has executed, so none may.
 */
const deep = 18
const maxDepthOnceRead = 8
/** Stands before the caller that may use any key. */
const withAnyKey = 19

/**
 * A request as the bytes of a log entry.
 *
 * @throws if a number is not whole, or if a key is not a binary string
 *
 * @example
 * encodeRequest({ caller: anonymous, command: { _tag: 'Get', key: key('a'), revision: null } }) // 0 1 1 97 0
 */
export const encodeRequest = ({ history, user, anyKey, caller, command }: KvRequest): Uint8Array => {
  const writer = new Writer()
  if (history !== undefined) {
    writer.byte(inHistory)
    historyIdCodec.write(writer, history)
  }
  if (user !== undefined) {
    writer.byte(byUser)
    requestUserCodec.write(writer, user)
  }
  if (anyKey === true) writer.byte(withAnyKey)
  if (isDeep(command)) writer.byte(deep)
  callerCodec.write(writer, caller)
  commandCodec.write(writer, command)
  return writer.take()
}

/** The request in these bytes, or what is wrong with them. It never throws. */
export const decodeRequest = (bytes: Uint8Array): either.Either<BadBytes, KvRequest> =>
  either.map(({ commandBytes: _, ...request }: Opened): KvRequest => request)(openRequest(bytes))

/**
 * The bytes of a request, in the name of this user instead of any other. Bytes that are no request stay as they are.
 */
export const inNameOf = (request: Uint8Array, user: RequestUser | undefined): Uint8Array => {
  const hasUser = request[request[0] === inHistory ? 1 + historyIdBytes : 0] === byUser
  if (user === undefined && !hasUser) return request
  const opened = openRequest(request)
  if (either.isLeft(opened)) return request
  const { user: _, commandBytes: __, ...rest } = opened.right
  return encodeRequest({ ...rest, ...(user && { user }) })
}

interface Opened extends KvRequest {
  /** The bytes of the command alone, which differ between a retry and another command. */
  readonly commandBytes: Uint8Array
}

export const openRequest = (bytes: Uint8Array): either.Either<BadBytes, Opened> => {
  const reader = new KvReader(bytes)
  const history = reader.skip(inHistory) ? historyIdCodec.read(reader) : undefined
  const user = reader.skip(byUser) ? requestUserCodec.read(reader) : undefined
  const isWhole = reader.skip(withAnyKey)
  const mayBeDeep = reader.skip(deep)
  if (!mayBeDeep) reader.maxDepth = maxDepthOnceRead
  const caller = callerCodec.read(reader)
  const commandBytes = bytes.subarray(reader.offset)
  const command = commandCodec.read(reader)
  if (mayBeDeep && !isDeep(command)) reader.fail('the request has a shorter encoding')
  if (caller._tag === 'Session' && command._tag === 'Register') reader.fail('a session cannot register another')
  const opened: { -readonly [Name in keyof Opened]: Opened[Name] } = { caller, command, commandBytes }
  if (history !== undefined) opened.history = history
  if (user !== undefined) opened.user = user
  if (isWhole) opened.anyKey = true
  return reader.done(opened)
}
