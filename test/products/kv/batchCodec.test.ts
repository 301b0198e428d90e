import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { serial, sessionId } from '../../../src/products/service/ids.js'
import { decodeReplies, decodeRequests, encodeReplies, encodeRequests } from '../../../streams/products/kv/batchCodec.js'
import { isFailure, type KvReply, replyMessage } from '../../../streams/products/kv/reply.js'
import { sseReader } from '../../../streams/base/http/sse.js'

const requests = fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 20 })

const reply: fc.Arbitrary<KvReply> = fc.oneof(
  fc.constantFrom<KvReply>(
    { _tag: 'NotLeader', leader: null },
    { _tag: 'NotLeader', leader: 'n2' },
    { _tag: 'Overloaded', limit: 'maxReads' },
    { _tag: 'Overloaded', limit: 'maxLogBytes' },
    { _tag: 'Overloaded', limit: 'maxBatchReplyBytes' },
    { _tag: 'Overloaded', limit: 'maxAnswerBytes' },
    { _tag: 'Indeterminate' },
    { _tag: 'KeyEmpty' },
    { _tag: 'UnknownSession', session: sessionId(7) },
    { _tag: 'SerialAnswered', firstUnanswered: serial(7) },
  ),
  fc.nat().map((n): KvReply => ({ _tag: 'Written', revision: n as never, prevKv: null })),
)

describe('a batch', () => {
  it('arrives as it was sent', async () => {
    await fc.assert(fc.property(requests, (sent) => expect(decodeRequests(encodeRequests(sent), 20)).toEqual(either.right(sent))))
  })

  it('beyond the bound is refused before its requests are read', () => {
    const three = encodeRequests([new Uint8Array(1), new Uint8Array(2), new Uint8Array(3)])
    expect(either.isRight(decodeRequests(three, 3))).toBe(true)
    expect(decodeRequests(three, 2)).toMatchObject({ left: { reason: 'a batch has at most 2 requests, not 3' } })
  })

  it('from any bytes is read or refused, and never throws', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        decodeRequests(bytes, 1_000)
      }),
    )
  })
})

describe('the replies to a batch', () => {
  it('arrive as they were sent', async () => {
    await fc.assert(fc.property(fc.array(reply), (sent) => expect(decodeReplies(encodeReplies(sent))).toEqual(either.right(sent))))
  })

  it('from any bytes are read or refused, and never throw', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        decodeReplies(bytes)
      }),
    )
  })

  it('explain a refusal in a sentence', async () => {
    await fc.assert(
      fc.property(
        reply.filter((r) => isFailure(r) || r._tag !== 'Written'),
        (r) => expect(replyMessage(r as never)).toMatch(/^[A-Z].*\.$/),
      ),
    )
  })
})

describe('server-sent events', () => {
  const stream = 'id: 3\ndata: {"a":1}\n\n: alive\nid: 4\n\nevent: error\r\ndata: one\r\ndata: two\r\n\r\nretry: 5\n\n'
  const events = [
    { event: 'message', data: '{"a":1}', id: '3' },
    { event: 'message', data: '', id: '4' },
    { event: 'error', data: 'one\ntwo', id: null },
  ]

  it('are read from pieces of any size', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(stream.length)), (cuts) => {
        const read = sseReader(1_000)
        const at = [0, ...[...cuts].sort((a, b) => a - b), stream.length]
        expect(at.slice(1).flatMap((end, i) => read(stream.slice(at[i], end)))).toEqual(events)
      }),
    )
  })

  it('that never end are refused at the bound', () => {
    const read = sseReader(100)
    expect(() => Array.from({ length: 20 }, () => read('data: 1234'))).toThrow('longer than 100')
    const lines = sseReader(100)
    expect(() => Array.from({ length: 20 }, () => lines('data: 1234\n'))).toThrow('longer than 100')
  })
})
