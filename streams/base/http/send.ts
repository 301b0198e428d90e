import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Body, type HttpAnswer, overAnswerBudget, type PassedOn } from './answer.js'
import type { Listener } from './listenerLimits.js'
import { comingBack } from './live.js'
import { hasUnreadBody, lingeringClose } from './lingeringClose.js'
import { stallTimer, type StallTimer } from './stallTimer.js'
import { writeChunks } from './writeChunks.js'
import { chunkBytes, chunksOf } from './chunks.js'

/**
 * Sends an answer, unless the client has left or has an answer already. A read gets 503 if the budget does not allow
 * its answer. The answer to a write is short, so it is always sent.
 */
export const reply = (listener: Listener, res: ServerResponse, given: HttpAnswer): void => {
  const { answerBudget, counted, closing$ } = listener
  const answer = comingBack(res.req, given)
  const { status, headers, body } = answer
  if (res.headersSent || res.destroyed) return discard(body)
  const { method } = res.req
  const bytes = method === 'HEAD' ? 0 : heldBy(body)
  const release = method === 'GET' && typeof body !== 'string' ? answerBudget.take(bytes) : answerBudget.add(bytes)
  if (release === null) {
    discard(body)
    return reply(listener, res, overAnswerBudget())
  }
  res.once('close', release)
  const digit = `${Math.floor(given.status / 100)}xx`
  counted.answers[digit] = (counted.answers[digit] ?? 0) + 1
  res.writeHead(status, { ...headers, ...lengthOf(answer), ...(closing$.value && { connection: 'close' }) })
  sendBody(listener, res, body)
}

const sendBody = (listener: Listener, res: ServerResponse, body: Body): void => {
  if (isPassedOn(body)) passOn(listener, res, body.from)
  else if (res.req.method === 'HEAD') res.end()
  else if (typeof body === 'string') {
    if (hasUnreadBody(res.req)) lingeringClose(listener, res, body)
    else res.end(body)
  } else if (body instanceof Uint8Array) {
    if (body.length > chunkBytes) sendChunks(listener, res, chunksOf(body))
    else sendAtOnce(listener, res, body)
  } else sendChunks(listener, res, body.chunks)
}

/** The bytes that a body keeps in memory until it is sent: its values, and the bytes that wait for the socket. */
const heldBy = (body: Body): number => {
  if (typeof body === 'string') return Buffer.byteLength(body)
  if (body instanceof Uint8Array) return body.length
  return body._tag === 'Chunked' ? body.holds + chunkBytes : 2 * chunkBytes
}

const lengthOf = ({ status, body }: HttpAnswer): Readonly<Record<string, number | string>> => {
  if (status === 304) return {}
  if (typeof body === 'string') return { 'content-length': Buffer.byteLength(body) }
  if (body instanceof Uint8Array) return { 'content-length': body.length }
  const known = isPassedOn(body) ? body.from.headers['content-length'] : undefined
  return known === undefined ? {} : { 'content-length': known }
}

const isPassedOn = (body: Body): body is PassedOn => typeof body !== 'string' && '_tag' in body && body._tag === 'PassedOn'

const discard = (body: Body): void => {
  if (isPassedOn(body)) body.from.destroy()
}

const stallTimerOf = ({ options: { scheduler, answerStallMs }, counted }: Listener, res: ServerResponse): StallTimer =>
  stallTimer(scheduler, res, answerStallMs, () => {
    counted.answersCut++
    res.destroy()
  })

const sendAtOnce = (listener: Listener, res: ServerResponse, body: Uint8Array): void => {
  res.end(body)
  if ((res.socket?.writableLength ?? 0) > 0) stallTimerOf(listener, res).begin()
}

/**
 * Sends chunks as the client takes them, and lets other work run between two chunks. A chunk is made only when it is
 * sent.
 */
const sendChunks = (listener: Listener, res: ServerResponse, chunks: Iterable<string | Uint8Array>): void => {
  const { scheduler } = listener.options
  const chunk = chunks[Symbol.iterator]()
  const client = stallTimerOf(listener, res)
  writeChunks(scheduler, res, chunk, client, () => {
    res.end()
    client.begin()
  })
}

/**
 * Sends the answer of another server, at the pace of the client. If that answer breaks off, this one does too, so that
 * the client notices.
 */
const passOn = (listener: Listener, res: ServerResponse, from: IncomingMessage): void => {
  const client = stallTimerOf(listener, res)
  client.begin()
  from.on('data', (chunk: Buffer) => {
    if (res.destroyed) return
    client.begin()
    if (!res.write(chunk)) from.pause()
  })
  from.on('end', () => res.end())
  from.on('error', () => res.destroy())
  res.on('drain', () => {
    client.begin()
    from.resume()
  })
  res.on('close', () => from.destroy())
}
