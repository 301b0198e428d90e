import { either } from 'fp-ts'
import * as t from 'io-ts'
import { utf8 } from '../../../wire/codec.js'

/**
 * How a call ended, in the words of the lab. After `ErrWrongLeader` ask another server, after `ErrWrongGroup` the
 * controller.
 */
const Err = t.keyof({ OK: null, ErrNoKey: null, ErrWrongGroup: null, ErrWrongLeader: null })
export type Err = t.TypeOf<typeof Err>

export interface Reply<Value> {
  readonly err: Err
  /** Null unless it is `OK`. */
  readonly value: Value | null
}

export const ok = <Value>(value: Value): Reply<Value> => ({ err: 'OK', value })
export const refused = (err: Exclude<Err, 'OK'>): Reply<never> => ({ err, value: null })

/** Decodes JSON of a type. Null if the text does not match. */
export const jsonOf =
  <A>(type: t.Type<A, unknown>) =>
  (text: string): A | null => {
    const parsed = either.tryCatch(() => JSON.parse(text) as unknown, either.toError)
    const decoded = either.isRight(parsed) ? type.decode(parsed.right) : parsed
    return either.isRight(decoded) ? decoded.right : null
  }

export const replyOf = <Value>(value: t.Type<Value, unknown>): ((text: string) => Reply<Value> | null) =>
  jsonOf(t.readonly(t.type({ err: Err, value: t.union([value, t.null]) })))

/** Clerks and Rafts call the same server. The first byte says who calls. */
const callers = { clerk: 1, raft: 2 } as const
type Caller = keyof typeof callers

export const fromCaller = (caller: Caller, bytes: Uint8Array): Uint8Array => {
  const marked = new Uint8Array(bytes.length + 1)
  marked[0] = callers[caller]
  marked.set(bytes, 1)
  return marked
}

export const isFrom = (caller: Caller, bytes: Uint8Array): boolean => bytes[0] === callers[caller]

export const withoutCaller = (bytes: Uint8Array): Uint8Array => bytes.subarray(1)

/** A clerk's request, and its reply. */
export const encodeCommand = (command: object): Uint8Array => fromCaller('clerk', utf8.encode(JSON.stringify(command)))
export const encodeReply = (reply: Reply<unknown>): Uint8Array => utf8.encode(JSON.stringify(reply))
