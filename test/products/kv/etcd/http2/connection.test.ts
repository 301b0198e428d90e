import { describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { Duplex } from 'node:stream'
import {
  errorCodes,
  flags,
  frame,
  headBytes,
  initialWindowBytes,
  numbers,
  preface as greeting,
} from '../../../../../streams/products/kv/etcd/http2/frame.js'
import type { Stream } from '../../../../../streams/products/kv/etcd/http2/stream.js'
import { headersOf, preface, resetOf } from '../../../../harnesses/fuzz/http2Frames.js'
import { echo, echoing, HandClient, ok, trailers } from './dialogue.js'

/*
 * The rules of a connection (RFC 9113), with frames written by hand. `npm run harness -- http2-spec` has many more of
 * them.
 */

const { endStream, endHeaders, padded, priority } = flags
const whole = endStream | endHeaders
const get = (stream: number, changed: Readonly<Record<string, string>> = {}): Buffer =>
  frame('headers', whole, stream, headersOf('/get', changed))
const post = (stream: number, changed?: Readonly<Record<string, string>>): Buffer =>
  frame('headers', endHeaders, stream, headersOf('/post', changed))
const data = (stream: number, bytes: number, flag = 0): Buffer => frame('data', flag, stream, Buffer.alloc(bytes))
const setting = (name: number, value: number): Buffer => {
  const bytes = Buffer.alloc(6)
  bytes.writeUInt16BE(name, 0)
  bytes.writeUInt32BE(value, 2)
  return frame('settings', 0, 0, bytes)
}
const windowUpdate = (stream: number, bytes: number): Buffer => frame('windowUpdate', 0, stream, numbers(bytes))

const begun = ['settings 0 12', 'settings 0 0']
const connected = async (...args: ConstructorParameters<typeof HandClient>): Promise<HandClient> => {
  const client = new HandClient(...args)
  expect(await client.send(preface)).toEqual(begun)
  return client
}

describe('a request', () => {
  it('is answered in one write', async () => {
    const client = await connected()
    expect(await client.exchange(get(1))).toEqual([['headers 1 1', 'data 1 7', 'headers 1 15', 'ping 0 8']])
  })

  it('may be filled up, and have a priority', async () => {
    const client = await connected()
    const filledUp = Buffer.concat([Buffer.of(3), Buffer.alloc(5), headersOf('/post'), Buffer.alloc(3)])
    const body = Buffer.concat([Buffer.of(2), Buffer.from('four'), Buffer.alloc(2)])
    const frames = [frame('headers', endHeaders | padded | priority, 1, filledUp), frame('data', endStream | padded, 1, body)]
    expect(await client.send(...frames)).toContain('data 1 4')
  })

  it('may have headers in many frames, and headers at its end', async () => {
    const client = await connected()
    const [first, ...rest] = [...headersOf('/post')].map((byte) => Buffer.of(byte))
    const pieces = rest.map((piece, i) => frame('continuation', i === rest.length - 1 ? endHeaders : 0, 1, piece))
    const frames = [frame('headers', 0, 1, first), ...pieces, data(1, 4), frame('headers', whole, 1, Buffer.alloc(0))]
    expect(await client.send(...frames)).toContain('data 1 4')
  })

  it('may come a byte at a time', async () => {
    const client = new HandClient()
    const bytes = Buffer.concat([preface, get(1)])
    for (const byte of bytes.subarray(0, -1)) client.write(Buffer.of(byte))
    expect(await client.send(bytes.subarray(-1))).toContain('data 1 7')
  })

  it('gets a WINDOW_UPDATE for each half of the window that is used', async () => {
    const client = await connected()
    expect(await client.send(post(1), data(1, 16_384), data(1, 16_383))).toEqual([])
    expect(await client.send(data(1, 1))).toEqual(['windowUpdate 0 32768', 'windowUpdate 1 32768'])
  })

  it.each([
    ['without a path', { ':path': '' }],
    ['with a large letter in a name', { Token: 'x' }],
    ['with a header of HTTP/1.1', { connection: 'close' }],
    ['with an unknown header of its own kind', { ':user': 'x' }],
    ['with another `te`', { te: 'gzip' }],
  ])('%s is reset', async (_, changed) => {
    expect(await (await connected()).send(get(1, changed))).toEqual([`reset 1 ${errorCodes.protocol}`])
  })

  it('with another length than it says is reset', async () => {
    const frames = [post(1, { 'content-length': '5' }), data(1, 4, endStream)]
    expect(await (await connected()).send(...frames)).toEqual([`reset 1 ${errorCodes.protocol}`])
  })

  it.each([
    ['that are not the end', frame('headers', endHeaders, 1)],
    ['that belong to its beginning', frame('headers', whole, 1, headersOf('/post'))],
  ])('with later headers %s is reset', async (_, later) => {
    expect(await (await connected()).send(post(1), later)).toEqual([`reset 1 ${errorCodes.protocol}`])
  })

  it('is refused when it is over', async () => {
    const client = await connected()
    await client.send(get(1))
    expect(await client.send(data(1, 4), windowUpdate(1, 1), resetOf(1, 8))).toEqual([`reset 1 ${errorCodes.streamClosed}`])
  })

  it('has ended when it says so', async () => {
    const client = await connected({ onStream: () => undefined })
    expect(await client.send(get(1), data(1, 4))).toEqual([`reset 1 ${errorCodes.streamClosed}`])
  })
})

describe('an answer', () => {
  const long = Buffer.alloc(initialWindowBytes + 100)

  it('waits for the window of its stream, and of the connection', async () => {
    const client = await connected({ onStream: (stream) => echo(stream, long) })
    expect(await client.send(get(1))).toEqual(['headers 1 1', 'data 1 16384', 'data 1 16384', 'data 1 16384', 'data 1 16383'])
    expect(await client.send(windowUpdate(1, 100))).toEqual([])
    expect(await client.send(windowUpdate(0, 60))).toEqual(['data 1 60'])
    expect(await client.send(windowUpdate(0, 60))).toEqual(['data 1 40', 'headers 1 15'])
  })

  it('has the window that the settings give, also if they change', async () => {
    const client = await connected()
    expect(await client.send(setting(4, 3), get(1))).toEqual(['settings 0 0', 'headers 1 1', 'data 1 3'])
    expect(await client.send(setting(4, 6))).toEqual(['settings 0 0', 'data 1 3'])
    expect(await client.send(setting(4, 0), windowUpdate(1, 3))).toEqual(['settings 0 0'])
    expect(await client.send(windowUpdate(1, 4))).toEqual(['data 1 1', 'headers 1 15'])
  })

  it('may come before the end of the request, which is then reset, unless it has only headers', async () => {
    const client = await connected({ onStream: (stream) => stream.respond(ok, true) })
    expect(await client.send(get(1))).toEqual(['headers 1 1'])
    expect(await client.send(post(3))).toEqual(['headers 3 1', `reset 3 ${errorCodes.none}`])
  })

  it('may go on when the client has taken all of it', async () => {
    const goOn = (stream: Stream): void => {
      stream.listener = {
        ...stream.listener,
        drain: () => {
          stream.write(Buffer.from('last'))
          stream.end(trailers)
        },
      }
      stream.respond(ok)
      stream.write(Buffer.from('first'))
    }
    const client = await connected({ onStream: goOn })
    expect(await client.send(setting(4, 1), get(1))).toEqual(['settings 0 0', 'headers 1 1', 'data 1 1'])
    expect(await client.send(windowUpdate(1, 100))).toEqual(['data 1 4', 'data 1 4', 'headers 1 15'])
  })

  it.each([
    ['no more room', 0, errorCodes.protocol],
    ['more room than there may be', 2 ** 31 - 1, errorCodes.flowControl],
  ])('is broken off for a client that gives it %s', async (_, bytes, code) => {
    const client = await connected()
    expect(await client.send(post(1), windowUpdate(1, bytes), get(3))).toEqual([
      `reset 1 ${code}`,
      'headers 3 1',
      'data 3 7',
      'headers 3 15',
    ])
  })

  it('does not keep others waiting, however long it is', async () => {
    const answers = [Buffer.alloc(1 << 20), Buffer.from('short')]
    const client = await connected({ onStream: (stream) => echo(stream, answers.shift()) })
    const received = [...(await client.send(windowUpdate(0, 1 << 24), setting(4, 1 << 24), get(1), get(3)))]
    while (received.at(-1) !== 'headers 1 15') received.push(...(await client.send()))
    expect(received.indexOf('data 3 5')).toBeLessThan(20)
    expect(received.filter((one) => one === 'data 1 16384')).toHaveLength(64)
  })

  it('that a client does not read keeps its requests waiting', async () => {
    const streams: Stream[] = []
    const client = await connected({ onStream: (stream) => streams.push(stream) })
    await client.send(setting(4, 0), post(1))
    streams[0]!.write(Buffer.from('answer'))
    const most = [...Array.from({ length: 3 }, () => data(1, 16_384)), data(1, 16_383)]
    expect(await client.send(...most)).not.toContainEqual(expect.stringContaining('windowUpdate 1'))
    expect(await client.send(windowUpdate(1, 6))).toEqual(['data 1 6', 'windowUpdate 1 65535'])
    streams[0]!.write(Buffer.from('answer'))
    expect(await client.send(...most, data(1, 1))).toContain(`reset 1 ${errorCodes.flowControl}`)
  })

  it('of a client that leaves is thrown away', async () => {
    const ends: number[] = []
    const client = await connected({ onStream: (stream) => echo(stream, long), onStreamEnd: () => ends.push(1) })
    await client.send(get(1))
    expect(await client.send(resetOf(1, 8), windowUpdate(0, 1_000))).toEqual([])
    expect(ends).toEqual([1])
  })
})

describe('a connection', () => {
  it('answers pings, and leaves out frames that it does not know', async () => {
    const unknown = data(5, 3)
    unknown[3] = 99
    expect(await (await connected()).exchange(unknown)).toEqual([['ping 0 8']])
  })

  it('ends when its requests are answered', async () => {
    const client = await connected()
    await client.send(post(1))
    client.connection.close()
    expect(await client.send(get(3))).toEqual(['goAway 0 0', `reset 3 ${errorCodes.refusedStream}`])
    expect(await client.send(data(1, 4, endStream))).toEqual(['headers 1 1', 'data 1 4', 'headers 1 15'])
    expect(client.hasEnded).toBe(true)
  })

  it('ends when its client says that it leaves, after the answers', async () => {
    const client = await connected()
    expect(await client.send(post(1), frame('goAway', 0, 0, numbers(0, 0)))).toEqual(['goAway 0 0'])
    expect(await client.send(data(1, 4, endStream))).toEqual(['headers 1 1', 'data 1 4', 'headers 1 15'])
    expect(client.hasEnded).toBe(true)
  })

  it('is not read while its client reads no answers', async () => {
    let taken = (): void => undefined
    const socket = new Duplex({ read: () => undefined, write: (_, __, done) => void (taken = done), writableHighWaterMark: 20 })
    echoing(socket)
    const ping = frame('ping', 0, 0, Buffer.alloc(8))
    socket.emit('data', Buffer.concat([preface, ping]))
    expect(socket.isPaused()).toBe(false)
    // Frames leave at the end of the turn.
    await Promise.resolve()
    socket.emit('data', ping)
    expect(socket.isPaused()).toBe(true)
    const drained = once(socket, 'drain')
    while (socket.writableNeedDrain) {
      taken()
      await new Promise(setImmediate)
    }
    await drained
    expect(socket.isPaused()).toBe(false)
  })

  const { protocol, frameSize, flowControl, streamClosed, compression, enhanceYourCalm } = errorCodes
  const endless = Array.from({ length: 8_000 }, () => frame('continuation', 0, 1))
  const remembered = Buffer.concat([Buffer.of(0x40, 1), Buffer.from('a'), Buffer.of(0x7f, 0x81, 30), Buffer.alloc(3_968)])
  const long = Buffer.alloc(headBytes)
  long.writeUIntBE(16_385, 0, 3)

  it.each<[string, ReadonlyArray<Uint8Array>, number]>([
    ['a frame before the settings', [greeting, get(1)], protocol],
    ['another beginning', [Buffer.from('PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n')], protocol],
    ['a frame that is too long', [preface, long], frameSize],
    ['data on no stream', [preface, data(0, 1)], protocol],
    ['data on a stream that has not begun', [preface, data(1, 1)], protocol],
    ['a stream with an even number', [preface, get(2)], protocol],
    ['more padding than there is', [preface, post(1), frame('data', padded, 1, Buffer.of(9))], protocol],
    ['the rest of headers that have no beginning', [preface, frame('continuation', endHeaders, 1)], protocol],
    ['a frame between headers', [preface, frame('headers', 0, 1), get(3)], protocol],
    ['headers without an end', [preface, frame('headers', 0, 1), ...endless], enhanceYourCalm],
    [
      'few bytes that mean long headers',
      [preface, frame('headers', whole, 1, Buffer.concat([remembered, Buffer.alloc(20, 0xbe)]))],
      enhanceYourCalm,
    ],
    ['a header that was never sent', [preface, frame('headers', whole, 1, Buffer.of(0xbe))], compression],
    ['a setting that is too short', [preface, frame('settings', 0, 0, Buffer.alloc(5))], frameSize],
    ['a setting for one stream', [preface, frame('settings', 0, 1)], protocol],
    ['a setting out of its bounds', [preface, setting(2, 2)], protocol],
    ['frames that may only be short', [preface, setting(5, 16_383)], protocol],
    ['a window that is too wide', [preface, setting(4, 2 ** 31)], flowControl],
    ['too much room', [preface, windowUpdate(0, 2 ** 31 - 1)], flowControl],
    ['no room', [preface, windowUpdate(0, 0)], protocol],
    ['a ping of another length', [preface, frame('ping', 0, 0, Buffer.alloc(7))], frameSize],
    ['a ping on a stream', [preface, frame('ping', 0, 1, Buffer.alloc(8))], protocol],
    ['a stream before the last one', [preface, get(3), get(1)], streamClosed],
    ['a reset of another length', [preface, post(1), frame('reset', 0, 1, Buffer.alloc(5))], frameSize],
    ['a reset of a stream that has not begun', [preface, resetOf(1, 8)], protocol],
    ['room of another length', [preface, frame('windowUpdate', 0, 0, Buffer.alloc(5))], frameSize],
    ['room on a stream that has not begun', [preface, windowUpdate(1, 1)], protocol],
    ['a priority of another length', [preface, frame('priority', 0, 1, Buffer.alloc(4))], frameSize],
    ['a priority on no stream', [preface, frame('priority', 0, 0, Buffer.alloc(5))], protocol],
    ['a farewell on a stream', [preface, frame('goAway', 0, 1, numbers(0, 0))], protocol],
    ['an answer to the settings with more in it', [preface, frame('settings', flags.ack, 0, Buffer.alloc(6))], frameSize],
    ['frames that may be too long', [preface, setting(5, 2 ** 24)], protocol],
    ['a push', [preface, frame('pushPromise', 0, 1)], protocol],
  ])('does not survive %s', async (_, frames, code) => {
    const client = new HandClient()
    expect((await client.send(...frames)).at(-1)).toBe(`goAway 0 ${code}`)
    expect(client.hasEnded).toBe(true)
  })

  it('survives many resets, and no flood of them', async () => {
    let nowMs = 0
    const client = await connected({ now: () => nowMs })
    const resets = (from: number, count: number): ReadonlyArray<Buffer> =>
      Array.from({ length: count }, (_, i) => 2 * (from + i) + 1).flatMap((stream) => [post(stream), resetOf(stream, 8)])
    expect(await client.send(...resets(0, 10_000))).toEqual([])
    nowMs = 1_000
    expect(await client.send(...resets(10_000, 1_000))).toEqual([])
    expect(await client.send(...resets(11_000, 1))).toEqual([`goAway 0 ${enhanceYourCalm}`])
  })

  it('survives any number of requests that go on after their answers', async () => {
    const client = await connected({ onStream: (stream) => stream.respond(ok, true) })
    const requests = Array.from({ length: 10_001 }, (_, i) => 2 * i + 1).flatMap((stream) => [post(stream), data(stream, 0, endStream)])
    expect(await client.send(...requests)).not.toContainEqual(expect.stringContaining('goAway'))
  })

  it('has only so many requests at a time: the client learns the limit, and one more may be sent again', async () => {
    const client = await connected({ maxStreams: 2 })
    expect(await client.send(post(1), post(3), post(5))).toEqual([`reset 5 ${errorCodes.refusedStream}`])
    expect(await client.send(resetOf(1, 8), post(7))).toEqual([])
  })

  it('sends pings', async () => {
    const client = await connected()
    client.connection.ping()
    expect(client.connection.isAsked).toBe(true)
    await client.send(frame('ping', flags.ack, 0, Buffer.alloc(8)))
    expect(client.connection.isAsked).toBe(false)
  })
})
