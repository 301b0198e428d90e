import type { Duplex } from 'node:stream'
import {
  Broken,
  type ErrorCode,
  errorCodes,
  flags,
  frameTypes,
  initialWindowBytes,
  maxPayloadBytes,
  maxWindowBytes,
  numbers,
} from './frame.js'
import { type Field, HeaderReader, maxTableBytes } from './hpack.js'
import { Incoming, unpadded } from './incoming.js'
import { Outgoing } from './outgoing.js'
import { areTrailers, requestHeaders } from './request.js'
import { Stream } from './stream.js'

/** After so many streams, the open ones move to a new map. */
const streamsPerMap = 256

export interface ConnectionOptions {
  /** Takes each request as soon as its headers are there. */
  readonly onStream: (stream: Stream) => void
  /** Called when a request is over, whether it was answered or not. */
  readonly onStreamEnd: () => void
  /** The most requests at a time. The client learns it from SETTINGS, and one more is refused. */
  readonly maxStreams: number
  /** The time in milliseconds. */
  readonly now: () => number
}

/**
 * The most bytes of the headers of a request, as they are sent and as they are meant. A call keeps them as long as it
 * lasts. Node has the same limit for HTTP/1.1.
 */
const maxHeaderBytes = 1 << 14

/**
 * A client may end thousands of watches at once, and each end is a reset. So many are allowed at once, and so many more
 * each second. Beyond that it is a flood. Resets that a client provokes count too.
 */
const resetsAtOnce = 10_000
const resetsPerSecond = 1_000

/** Settings (§6.5.2). */
const settings = { tableBytes: 1, enablePush: 2, maxStreams: 3, initialWindow: 4, maxPayload: 5, maxHeaderList: 6 } as const

const settingBytes = (setting: number, value: number): Buffer => {
  const bytes = Buffer.allocUnsafe(6)
  bytes.writeUInt16BE(setting, 0)
  bytes.writeUInt32BE(value, 2)
  return bytes
}

const nothing = Buffer.alloc(0)

const mustBe = (isRight: boolean, code: ErrorCode = errorCodes.protocol): void => {
  if (!isRight) throw new Broken(code)
}

/**
 * A server's end of a connection in HTTP/2 (RFC 9113), as far as gRPC needs it: it pushes nothing and knows no
 * priorities.
 */
export class Connection {
  private readonly out: Outgoing
  private readonly incoming = new Incoming(maxHeaderBytes, (type, flag, id, payload) => this.onFrame(type, flag, id, payload))
  private readonly headers = new HeaderReader(maxHeaderBytes)
  private streams = new Map<number, Stream>()
  private lastStream = 0
  private hasSettings = false
  private isClosing = false
  /** The bytes of requests that arrived since the last WINDOW_UPDATE. */
  private taken = 0
  private resets = 0
  private resetsSince: number
  /** True if the client has not answered the last ping. */
  isAsked = false

  constructor(
    private readonly socket: Duplex,
    private readonly options: ConnectionOptions,
  ) {
    this.out = new Outgoing(socket, () => socket.resume())
    this.resetsSince = options.now()
    socket
      .on('data', (chunk: Buffer) => this.receive(chunk))
      .on('error', () => socket.destroy())
      .on('close', () => this.closeStreams())
    const announced = [settingBytes(settings.maxStreams, options.maxStreams), settingBytes(settings.maxHeaderList, maxHeaderBytes)]
    this.out.send('settings', 0, 0, Buffer.concat(announced))
  }

  /** Sends a PING. */
  ping(): void {
    this.isAsked = true
    this.out.send('ping', 0, 0, Buffer.alloc(8))
  }

  /** Takes no more requests, and ends when the present ones are answered. */
  close(): void {
    if (this.isClosing) return
    this.isClosing = true
    this.out.send('goAway', 0, 0, numbers(this.lastStream, errorCodes.none))
    this.endIfIdle()
  }

  destroy(): void {
    this.socket.destroy()
  }

  private endIfIdle(): void {
    if (!this.isClosing || this.streams.size > 0) return
    this.out.flush()
    this.socket.end()
  }

  private closeStreams(): void {
    for (const stream of [...this.streams.values()]) stream.close()
  }

  private receive(chunk: Buffer): void {
    try {
      this.incoming.push(chunk)
      // Once for the whole chunk: thousands of its frames may widen a window.
      this.out.pushQueue()
    } catch (error) {
      return this.fail(error instanceof Broken ? error.code : errorCodes.internal)
    }
    // A client that sends pings and reads no answers would fill the memory.
    if (this.out.isFull) this.socket.pause()
  }

  /** Sends the reason to the client, and reads no further. */
  private fail(code: ErrorCode): void {
    this.socket.removeAllListeners('data').resume()
    this.out.send('goAway', 0, 0, numbers(this.lastStream, code))
    this.out.flush()
    this.socket.end()
    this.closeStreams()
  }

  private onFrame(type: number, flag: number, id: number, payload: Buffer): void {
    mustBe(this.hasSettings || type === frameTypes.settings)
    switch (type) {
      case frameTypes.data:
        return this.onData(flag, id, payload)
      case frameTypes.headers:
        return this.onHeaders(flag, id, payload)
      case frameTypes.settings:
        return this.onSettings(flag, id, payload)
      case frameTypes.ping:
        return this.onPing(flag, id, payload)
      case frameTypes.windowUpdate:
        return this.onWindowUpdate(id, payload)
      case frameTypes.reset:
        return this.onReset(id, payload)
      case frameTypes.goAway:
        mustBe(id === 0)
        return this.close()
      case frameTypes.priority:
        mustBe(id !== 0)
        return mustBe(payload.length === 5, errorCodes.frameSize)
      case frameTypes.pushPromise:
        return mustBe(false)
    }
    // "Implementations MUST ignore and discard frames of unknown types" (§4.1).
  }

  private onHeaders(flag: number, id: number, block: Buffer): void {
    mustBe(id % 2 === 1)
    const fields = this.headers.read(block)
    const isLast = (flag & flags.endStream) !== 0
    const stream = this.streams.get(id)
    if (stream !== undefined) return this.onTrailers(stream, fields, isLast)
    // No client of gRPC sends headers after a request.
    mustBe(id > this.lastStream, errorCodes.streamClosed)
    this.lastStream = id
    const headers = requestHeaders(fields)
    const isFull = this.isClosing || this.streams.size >= this.options.maxStreams
    if (isFull || headers === null) return this.reset(id, isFull ? errorCodes.refusedStream : errorCodes.protocol)
    const one = new Stream(id, headers, isLast, this.out, (it) => this.onClosed(it))
    // A map that lives long keeps streams from being collected (docs/inside/speed.md).
    if (id % (2 * streamsPerMap) === 1) this.streams = new Map(this.streams)
    this.streams.set(id, one)
    this.options.onStream(one)
    if (isLast) this.resetIfWrong(one, one.receive(nothing, 0, true))
  }

  private onTrailers(stream: Stream, fields: ReadonlyArray<Field>, isLast: boolean): void {
    this.resetIfWrong(stream, isLast && areTrailers(fields) ? stream.receive(nothing, 0, true) : errorCodes.protocol)
  }

  private onClosed({ id }: Stream): void {
    this.streams.delete(id)
    this.options.onStreamEnd()
    this.endIfIdle()
  }

  private onData(flag: number, id: number, payload: Buffer): void {
    this.mustHaveBegun(id)
    this.taken += payload.length
    // The bounds of each stream hold. So the window of the connection is always renewed.
    if (this.taken > initialWindowBytes / 2) {
      this.out.send('windowUpdate', 0, 0, numbers(this.taken))
      this.taken = 0
    }
    const stream = this.streams.get(id)
    if (stream === undefined) return this.reset(id, errorCodes.streamClosed)
    this.resetIfWrong(stream, stream.receive(unpadded(flag, payload), payload.length, (flag & flags.endStream) !== 0))
  }

  private resetIfWrong(stream: Stream, code: ErrorCode): void {
    if (code === errorCodes.none) return
    this.countReset()
    stream.reset(code)
  }

  /** Refuses a frame of a stream that is over, or never was. It ends no work, so it does not count. */
  private reset(id: number, code: ErrorCode): void {
    this.out.send('reset', 0, id, numbers(code))
  }

  /** A reset costs a client nothing, and this server may go on with the request. */
  private countReset(): void {
    const now = this.options.now()
    this.resets = Math.max(0, this.resets - ((now - this.resetsSince) * resetsPerSecond) / 1_000) + 1
    this.resetsSince = now
    mustBe(this.resets <= resetsAtOnce, errorCodes.enhanceYourCalm)
  }

  private mustHaveBegun(id: number): void {
    mustBe(id !== 0 && id <= this.lastStream)
  }

  private onReset(id: number, payload: Buffer): void {
    this.mustHaveBegun(id)
    mustBe(payload.length === 4, errorCodes.frameSize)
    const stream = this.streams.get(id)
    if (stream === undefined) return
    this.countReset()
    stream.close()
  }

  private onPing(flag: number, id: number, payload: Buffer): void {
    mustBe(id === 0)
    mustBe(payload.length === 8, errorCodes.frameSize)
    if ((flag & flags.ack) === 0) this.out.send('ping', flags.ack, 0, payload)
    else this.isAsked = false
  }

  private onSettings(flag: number, id: number, payload: Buffer): void {
    mustBe(id === 0)
    const isAck = (flag & flags.ack) !== 0
    mustBe(payload.length % 6 === 0 && (!isAck || payload.length === 0), errorCodes.frameSize)
    if (isAck) return
    this.hasSettings = true
    for (let at = 0; at < payload.length; at += 6) this.onSetting(payload.readUInt16BE(at), payload.readUInt32BE(at + 2))
    this.out.send('settings', flags.ack, 0)
  }

  private onSetting(setting: number, value: number): void {
    switch (setting) {
      case settings.tableBytes:
        this.out.isTableSmaller ||= value < maxTableBytes
        return
      case settings.enablePush:
        return mustBe(value <= 1)
      case settings.maxPayload:
        return mustBe(value >= maxPayloadBytes && value < 2 ** 24)
      case settings.initialWindow:
        mustBe(value <= maxWindowBytes, errorCodes.flowControl)
        this.out.streamWindow = value
    }
  }

  private onWindowUpdate(id: number, payload: Buffer): void {
    mustBe(payload.length === 4, errorCodes.frameSize)
    const increment = payload.readUInt32BE(0) & maxWindowBytes
    if (id !== 0) {
      this.mustHaveBegun(id)
      const stream = this.streams.get(id)
      if (stream === undefined) return
      if (increment === 0 || !stream.widen(increment))
        return this.resetIfWrong(stream, increment === 0 ? errorCodes.protocol : errorCodes.flowControl)
      return stream.push()
    }
    mustBe(increment > 0)
    this.out.window += increment
    mustBe(this.out.window <= maxWindowBytes, errorCodes.flowControl)
  }
}
