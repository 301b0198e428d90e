import type { Socket } from 'node:net'
import { Observable } from 'rxjs'
import type { Address } from '../../../src/raft/state/address.js'
import { type NetworkTiming, timeLimit } from '../timeLimit.js'
import { frameOf, FrameReader, frameType } from './frame.js'
import type { Sockets } from './sockets.js'

/** The longest question or answer. */
export const maxProbeBytes = 32 << 10

const probeTimeoutMs = 2_000

export interface ProbeAnswer {
  readonly answer: Uint8Array
  /** It is open while the answer is emitted. */
  readonly socket: Socket
}

/**
 * One question and its answer, over a connection of their own. A probe has no greeting, so it also works between
 * servers that Raft keeps apart. Fails with an `Error` that says why there is no answer.
 */
export const probe = (
  sockets: Sockets,
  address: Address,
  question: (socket: Socket) => Uint8Array,
  timing: NetworkTiming,
): Observable<ProbeAnswer> =>
  new Observable((subscriber) => {
    const socket = sockets.connect(address)
    const reader = new FrameReader(maxProbeBytes)
    const fail = (why: string): void => subscriber.error(new Error(why))
    let isConnected = false
    const differs = 'it has another secret or certificate, or it is not a replica'
    const late = `no answer within ${probeTimeoutMs} ms`
    subscriber.add(timeLimit(timing, probeTimeoutMs, () => fail(isConnected ? `it seems hung: a connection, but ${late}` : late)))
    socket.on('connect', () => (isConnected = true))
    socket.on('error', (error: NodeJS.ErrnoException) => fail(isConnected ? differs : (error.code ?? error.message)))
    socket.on('close', () => fail(differs))
    socket.on(sockets.ready, () => {
      const unproven = sockets.rejection(socket, null)
      if (unproven === null) socket.write(frameOf(frameType.probe, question(socket)))
      else fail(unproven.reason)
    })
    const onFrame = (type: number, answer: Uint8Array): boolean => {
      if (type !== frameType.probe) fail(differs)
      subscriber.next({ answer, socket })
      subscriber.complete()
      return false
    }
    socket.on('data', (chunk: Uint8Array) => reader.push(chunk, onFrame) !== null && fail(differs))
    return () => socket.destroy()
  })
