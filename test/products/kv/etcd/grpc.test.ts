import { describe, expect, it } from '@jest/globals'
import { gzipSync } from 'node:zlib'
import { asapScheduler, concat, finalize, of, throwError } from 'rxjs'
import { framed } from '../../../../streams/products/kv/etcd/framing.js'
import { answerCall, type Method, streaming, unary } from '../../../../streams/products/kv/etcd/grpc.js'
import { HeaderReader } from '../../../../streams/products/kv/etcd/http2/hpack.js'
import type { Stream } from '../../../../streams/products/kv/etcd/http2/stream.js'
import { field, message, text } from '../../../../streams/products/kv/etcd/protobuf.js'
import { budgetsOf } from '../../../../streams/products/kv/etcd/budget.js'
import { failure, other } from '../../../../streams/products/kv/etcd/status.js'

const word = message({ word: field(1, text) })
const sent = (text: string): Buffer => Buffer.from(framed(word.encode({ word: text })))

const compressed = (message: Uint8Array): Buffer => {
  const frame = Buffer.from(framed(gzipSync(message)))
  frame[0] = 1
  return frame
}

const fieldsOf = (block: Uint8Array): string =>
  new HeaderReader(1 << 16)
    .read(Buffer.from(block))
    .map((pair) => pair.join(' '))
    .join(', ')

/** A call of `/say`. `received` has what its client gets. */
const called = (method: Method, headers: Readonly<Record<string, string | undefined>> = {}) => {
  const received: string[] = []
  const stream = {
    headers: { ':method': 'POST', ':path': '/say', 'content-type': 'application/grpc+proto', ...headers },
    waitingBytes: 0,
    listener: undefined as unknown as Stream['listener'],
    respond: (block: Uint8Array, isAll = false) => received.push(`${fieldsOf(block)}${isAll ? ' alone' : ''}`),
    write: (bytes: Uint8Array) => received.push(word.decode(bytes.subarray(5)).word),
    end: (trailers: Uint8Array) => received.push(fieldsOf(trailers)),
    hold: () => undefined,
    reset: (code: number) => received.push(`reset ${code}`),
  }
  const bugs: unknown[] = []
  const bounds = { maxRequestBytes: 40, budgets: budgetsOf(4_000, asapScheduler), reportBug: (bug: unknown) => void bugs.push(bug) }
  answerCall(new Map([['/say', method]]), bounds, stream as unknown as Stream)
  return { bugs, received, stream, listener: stream.listener }
}

const echo = streaming(word, word, (request$) => request$)
const one = unary(word, word, (request) => of(request))
const begun = ':status 200, content-type application/grpc'
/** The whole answer to a call that failed before any response. */
const failed = (status: string): ReadonlyArray<string> => [`${begun}, ${status} alone`]

describe('a call', () => {
  it('gets the answers to its requests, however they are cut, and then its status', () => {
    const { received, listener } = called(echo)
    const bytes = Buffer.concat([sent('one'), sent(''), sent('two'), sent('three')])
    for (const byte of bytes.subarray(0, 20)) listener.data(Buffer.of(byte))
    listener.data(bytes.subarray(20))
    expect(received).toEqual([begun, 'one', '', 'two', 'three'])
    listener.end()
    expect(received.slice(5)).toEqual(['grpc-status 0'])
  })

  it('may compress its requests with gzip', () => {
    const { received, listener } = called(echo)
    listener.data(Buffer.concat([compressed(word.encode({ word: 'one' })), sent('two')]))
    expect(received).toEqual([begun, 'one', 'two'])
  })

  it.each([
    [':status 405 alone', { ':method': 'GET' }],
    [':status 415 alone', { 'content-type': 'text/html' }],
    [':status 415 alone', { 'content-type': undefined }],
  ])('of another protocol gets "%s"', (answer, headers) => {
    expect(called(echo, headers).received).toEqual([answer])
  })

  it.each<readonly [string, Method, Readonly<Record<string, string>>]>([
    ['grpc-status 14, grpc-message etcdserver: no leader', () => throwError(() => failure('NoLeader')), {}],
    ['grpc-status 13, grpc-message Error: broken', () => throwError(() => new Error('broken')), {}],
    ['grpc-status 12, grpc-message unknown method /100%25', echo, { ':path': '/100%' }],
    ['grpc-status 2, grpc-message gr%C3%BC%C3%9Fe', () => throwError(() => other('Unknown', 'grüße')), {}],
  ])('that fails gets "%s", and no headers before: so clients may try again', (status, method, headers) => {
    expect(called(method, headers).received).toEqual(failed(status))
  })

  it('whose method has a bug ends with a status, and the bug is reported', () => {
    const bug = new Error('a bug')
    const { received, bugs } = called(() => {
      throw bug
    })
    expect([received, bugs]).toEqual([[expect.stringContaining('grpc-status 13')], [bug]])
  })

  it('that fails after a response gets its status behind it', () => {
    const { received } = called(() =>
      concat(
        of(word.encode({ word: 'one' })),
        throwError(() => failure('NoLeader')),
      ),
    )
    expect(received).toEqual([begun, 'one', 'grpc-status 14, grpc-message etcdserver: no leader'])
  })

  it.each([
    ['grpc-status 12, grpc-message grpc: messages may be compressed with gzip alone', Buffer.of(1, 0, 0, 0, 1, 7)],
    ['grpc-status 3, grpc-message etcdserver: request is too large', compressed(Buffer.alloc(41))],
    ['grpc-status 3, grpc-message etcdserver: request is too large', Buffer.of(0, 0, 0, 0, 41)],
    ['grpc-status 13, grpc-message grpc: the message cannot be read', framed(Buffer.of(255))],
  ])('with a request that cannot be taken gets "%s"', (status, bytes) => {
    for (const method of [echo, one]) {
      const { received, listener } = called(method)
      listener.data(Buffer.from(bytes))
      expect(received).toEqual(failed(status))
    }
  })

  it('with one answer has one request', () => {
    const { received, listener } = called(one)
    listener.data(Buffer.concat([sent('one'), sent('two')]))
    expect(received).toEqual([begun, 'one', 'grpc-status 0'])
    const silent = called(one)
    silent.listener.end()
    expect(silent.received).toEqual(failed('grpc-status 13, grpc-message grpc: the call ended without a request'))
  })

  it('knows while its client takes no more, and ends when the client leaves', () => {
    const seen: unknown[] = []
    const method = streaming(word, word, (request$, { paused$ }) => {
      paused$.subscribe((isPaused) => seen.push(isPaused))
      return request$.pipe(finalize(() => seen.push('left')))
    })
    const { stream, listener } = called(method)
    listener.data(sent('one'))
    stream.waitingBytes = 8
    listener.data(sent('two'))
    stream.waitingBytes = 0
    listener.drain()
    listener.close()
    expect(seen).toEqual([false, true, false, 'left'])
  })
})
