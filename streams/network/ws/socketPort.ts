import type { RawData, WebSocket } from 'ws'
import type { PortFrame } from '../port/frame.js'
import type { MessagePortLike } from '../port/options.js'

/*
 * What two servers send each other is what they would post through a port. Each frame is one binary message:
 *
 *   JSON | newline | the bytes of a message for the core, if it is one
 */

/** The most bytes before those of a message. */
export const maxHeadBytes = 4_096

const newline = 10

const bytesOf = (frame: PortFrame): Uint8Array => {
  const isMessage = frame._tag === 'Message'
  const head = Buffer.from(`${JSON.stringify(isMessage ? { ...frame, bytes: undefined } : frame)}\n`)
  return isMessage ? Buffer.concat([head, frame.bytes]) : head
}

/** What `bytesOf` wrote, to be checked by `PortFrame`; undefined if it is something else. */
const frameIn = (data: Buffer): unknown => {
  const end = data.indexOf(newline)
  try {
    const head = JSON.parse(data.toString('utf8', 0, end)) as PortFrame
    // Only the message uses this memory. So a log that keeps a command keeps no chunk of the socket.
    return head._tag === 'Message' ? { ...head, bytes: new Uint8Array(data.subarray(end + 1)) } : head
  } catch {
    return undefined
  }
}

/** An open WebSocket as a port to the server at its other end. */
export class SocketPort implements MessagePortLike {
  constructor(readonly socket: WebSocket) {}

  postMessage(frame: unknown): void {
    this.socket.send(bytesOf(frame as PortFrame))
  }

  addEventListener(_type: 'message', listener: (event: object) => void): void {
    this.socket.on('message', (data: RawData) => listener({ data: frameIn(data as Buffer) }))
  }

  removeEventListener(): void {
    this.socket.removeAllListeners('message')
  }
}
