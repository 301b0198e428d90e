import type { IncomingMessage } from 'node:http'
import { isTemporary, overloadedSentence } from '../../../src/raft/error.js'
import { inChunksOf, chunkBytes } from './chunks.js'

/** An answer over HTTP. */
export interface HttpAnswer {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Body
}

/** A short text, a value, or a body that is too long for the memory. */
export type Body = string | Uint8Array | Chunked | PassedOn

/** A body that is made while it is sent. Its length is not known before. */
export interface Chunked {
  readonly _tag: 'Chunked'
  /** The bytes that it keeps in memory until it is sent. */
  readonly holds: number
  readonly chunks: Iterable<string | Uint8Array>
}

/** The answer of another server, sent on as it arrives. */
export interface PassedOn {
  readonly _tag: 'PassedOn'
  readonly from: IncomingMessage
}

/** All answers are JSON, except values, metrics and batches. */
export const json = (
  status: number,
  value: unknown,
  headers: Readonly<Record<string, string>> = {},
): HttpAnswer & { readonly body: string } => ({
  status,
  headers: { 'content-type': 'application/json', ...headers },
  body: `${JSON.stringify(value)}\n`,
})

/** An answer in JSON that keeps values of so many bytes in memory. A long one is made while it is sent. */
export const jsonInPieces = (holds: number, pieces: Iterable<string>): HttpAnswer => {
  const chunks = inChunksOf(withNewline(pieces))
  return {
    status: 200,
    headers: { 'content-type': 'application/json' },
    body: holds <= chunkBytes ? [...chunks].join('') : { _tag: 'Chunked', holds, chunks },
  }
}

function* withNewline(pieces: Iterable<string>): Generator<string> {
  yield* pieces
  yield '\n'
}

/** A refusal or a failure: a word for programs, and a sentence that says what to do. */
export const problem = (
  status: number,
  tag: string,
  message: string,
  headers: Readonly<Record<string, string>> = {},
  details: Readonly<Record<string, unknown>> = {},
): HttpAnswer & { readonly body: string } => json(status, { error: { tag, message }, ...details }, headers)

/** The headers of an answer that may be another one soon. */
export const soon = { 'retry-after': '1' }

export const overloaded = (limit: string): HttpAnswer =>
  problem(429, 'Overloaded', overloadedSentence(limit), isTemporary(limit) ? soon : {})

/** For a read whose answer would exceed the memory for answers. */
export const overAnswerBudget = (): HttpAnswer =>
  problem(503, 'NoRoom', 'maxAnswerBytes is reached: too many answers wait for clients that read slowly. Try again.', soon)
