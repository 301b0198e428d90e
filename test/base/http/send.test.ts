import { describe, expect, it } from '@jest/globals'
import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { Duplex, PassThrough } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { BehaviorSubject } from 'rxjs'
import type { HttpAnswer } from '../../../streams/base/http/answer.js'
import { byteBudget } from '../../../streams/base/http/byteBudget.js'
import type { HttpContext } from '../../../streams/products/kv/rest/httpContext.js'
import { reply } from '../../../streams/base/http/send.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'

const answerStallMs = 1_000

/** A request without a network. `sent` is what the client gets; with `reads: false` it takes nothing. */
const requested = (method: string, { reads = true, maxAnswerBytes = 100 } = {}) => {
  const scheduler = new VirtualScheduler()
  const chunks: Buffer[] = []
  const socket = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => {
      chunks.push(Buffer.from(chunk))
      if (reads) done()
    },
  })
  const req = Object.assign(new IncomingMessage(new Socket()), { method, complete: true })
  const res = new ServerResponse(req)
  res.assignSocket(socket as never)
  const answerBudget = byteBudget(maxAnswerBytes)
  const counted = { answers: {} as Record<string, number>, answersCut: 0 }
  const closing$ = new BehaviorSubject(false)
  const context = { answerBudget, counted, closing$, options: { scheduler, answerStallMs } } as unknown as HttpContext
  return {
    scheduler,
    res,
    answerBudget,
    counted,
    closing$,
    reply: (answer: Partial<HttpAnswer>): void => reply(context, res, { status: 200, headers: {}, body: '', ...answer }),
    sent: async (): Promise<{ readonly head: string; readonly body: string }> => {
      await setImmediate()
      const [head, body] = Buffer.concat(chunks).toString().split('\r\n\r\n')
      return { head: head ?? '', body: body ?? '' }
    },
  }
}

/** The answer of another server, as it arrives. */
const arriving = (headers: Readonly<Record<string, string>> = {}) => Object.assign(new PassThrough(), { headers })
const passedOn = (from: PassThrough): HttpAnswer['body'] => ({ _tag: 'PassedOn', from: from as unknown as IncomingMessage })

describe('an answer', () => {
  it.each([
    ['text', 'é!'],
    ['bytes', Buffer.from('é!')],
  ])('of %s tells its length, and is in memory until the connection has taken it', async (_, body) => {
    const { reply, sent, res, counted, answerBudget } = requested('GET')
    reply({ status: 404, headers: { 'x-a': 'b' }, body })
    expect([answerBudget.bytes, counted.answers]).toEqual([3, { '4xx': 1 }])
    res.emit('close')
    expect(answerBudget.bytes).toBe(0)
    const { head, body: got } = await sent()
    expect(head).toMatch(/^HTTP\/1.1 404 Not Found\r\nx-a: b\r\ncontent-length: 3\r\n/)
    expect(got).toBe('é!')
  })

  it('to HEAD reports the length, and has no body', async () => {
    const { reply, sent, answerBudget } = requested('HEAD')
    reply({ body: Buffer.from('abc') })
    expect(answerBudget.bytes).toBe(0)
    const { head, body } = await sent()
    expect([head.includes('content-length: 3'), body]).toEqual([true, ''])
  })

  it('304 has no length: it would be that of the value', async () => {
    const { reply, sent } = requested('GET')
    reply({ status: 304 })
    expect((await sent()).head).not.toContain('content-length')
  })

  it('ends the connection while the server closes', async () => {
    const { reply, sent, closing$ } = requested('GET')
    closing$.next(true)
    reply({ body: 'a' })
    expect((await sent()).head.toLowerCase()).toContain('connection: close')
  })

  it('to a client that has left is thrown away, with that of another server', () => {
    const { reply, res, counted, answerBudget } = requested('GET')
    res.destroy()
    const from = arriving()
    reply({ body: passedOn(from) })
    reply({ body: 'late' })
    expect([counted.answers, answerBudget.bytes, from.destroyed]).toEqual([{}, 0, true])
  })

  it('is the only one', async () => {
    const { reply, sent, counted } = requested('GET')
    reply({ body: 'first' })
    reply({ body: 'second' })
    expect([(await sent()).body, counted.answers]).toEqual(['first', { '2xx': 1 }])
  })
})

describe('without space in memory', () => {
  const value = Buffer.alloc(101)

  it('a read is refused, and the answer of another server is not read', async () => {
    const { reply, sent, answerBudget, counted } = requested('GET')
    answerBudget.take(1)
    const from = arriving()
    reply({ body: passedOn(from) })
    expect([counted.answers, from.destroyed]).toEqual([{ '5xx': 1 }, true])
    expect((await sent()).body).toContain('NoRoom')
  })

  it.each([
    ['PUT', value],
    ['GET', 'x'.repeat(101)],
  ])('the answer to a write is sent, and so is a short text: %s', async (method, body) => {
    const { reply, sent, answerBudget } = requested(method)
    answerBudget.take(1)
    reply({ body })
    expect([answerBudget.bytes, (await sent()).body.length]).toEqual([102, 101])
  })
})

describe('a client that reads nothing', () => {
  it.each([
    ['a value', Buffer.from('abc')],
    ['slices', { _tag: 'Chunked', holds: 1, chunks: ['a', 'b'] } as const],
    ['the answer of another server', passedOn(arriving())],
  ])('is cut off after `answerStallMs`: %s', (_, body) => {
    const { reply, res, scheduler, counted } = requested('GET', { reads: false, maxAnswerBytes: 1 << 20 })
    reply({ body })
    scheduler.runUntil(answerStallMs - 1)
    expect([res.destroyed, counted.answersCut]).toEqual([false, 0])
    scheduler.runUntil(answerStallMs)
    expect([res.destroyed, counted.answersCut]).toEqual([true, 1])
  })

  it('and one that has read everything is not', () => {
    const { reply, res, scheduler, counted } = requested('GET')
    reply({ body: Buffer.from('abc') })
    scheduler.runUntil(10 * answerStallMs)
    expect([res.destroyed, counted.answersCut]).toEqual([false, 0])
  })
})

describe('the answer of another server', () => {
  it('goes on as it arrives, with the length that it reported', async () => {
    const { reply, sent, res } = requested('GET')
    const from = arriving({ 'content-length': '5' })
    reply({ body: passedOn(from) })
    from.write('he')
    expect(await sent()).toMatchObject({ head: expect.stringContaining('content-length: 5'), body: 'he' })
    from.end('llo')
    expect((await sent()).body).toBe('hello')
    expect(res.writableEnded).toBe(true)
  })

  it('breaks off here if it does there, and there if the client leaves', async () => {
    const { reply, res } = requested('GET')
    const broken = arriving()
    reply({ body: passedOn(broken) })
    broken.destroy(new Error('reset'))
    await setImmediate()
    expect(res.destroyed).toBe(true)

    const other = requested('GET')
    const from = arriving()
    other.reply({ body: passedOn(from) })
    other.res.emit('close')
    expect(from.destroyed).toBe(true)
  })
})
