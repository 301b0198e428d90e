import { describe, expect, it } from '@jest/globals'
import { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { WebSocket } from 'ws'
import { nodeId } from '../../../../src/raft/ids.js'
import type { PortFrame } from '../../../../streams/network/port/frame.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { Connections } from '../../../../streams/network/ws/connections.js'
import { refusalHeaders, refusalIn, tokenIn } from '../../../../streams/network/ws/headers.js'
import { SocketPort } from '../../../../streams/network/ws/socketPort.js'
import { historyOf, isProof, proofOf } from '../../../../streams/products/store/serve/signing.js'

const requestWith = (headers: Readonly<Record<string, string>>) => ({ headers }) as unknown as IncomingMessage

/** An open WebSocket without a wire. */
const fakeSocket = () => {
  const sent: Buffer[] = []
  const socket = Object.assign(new EventEmitter(), {
    isOver: false,
    pings: 0,
    send: (data: Buffer) => sent.push(data),
    ping: () => socket.pings++,
    terminate: () => {
      socket.isOver = true
      socket.emit('close')
    },
  })
  return { socket, sent, webSocket: socket as unknown as WebSocket }
}

describe('headers', () => {
  it.each([
    [{ authorization: 'Bearer a' }, 'a'],
    [{ authorization: 'Basic Bearer a' }, null],
    [{ authorization: 'Bearer ' }, null],
    [{}, null],
  ])('%j have the token %j', (headers, token) => {
    expect(tokenIn(requestWith(headers))).toBe(token)
  })

  it('give a refused server the code', () => {
    expect(refusalIn(requestWith(refusalHeaders('cluster')))).toBe('cluster')
    expect(refusalIn(requestWith({}))).toBeNull()
  })
})

describe('a WebSocket as a port', () => {
  it('carries each kind of frame, and keeps no memory but that of the message', () => {
    const { socket, sent, webSocket } = fakeSocket()
    const heard: unknown[] = []
    const port = new SocketPort(webSocket)
    port.addEventListener('message', (event) => heard.push((event as { data: unknown }).data))
    const frames: PortFrame[] = [
      { _tag: 'Message', bytes: Uint8Array.of(10, 1, 10), run: null },
      { _tag: 'Arrived', session: 1, messages: 2, bytes: 3 },
      { _tag: 'Bye' },
    ]
    for (const frame of frames) port.postMessage(frame)
    for (const data of sent) socket.emit('message', data)
    expect(heard).toEqual(frames)
    expect((heard[0] as { bytes: Uint8Array }).bytes.buffer.byteLength).toBe(3)
    port.removeEventListener()
    socket.emit('message', sent[0])
    expect(heard).toHaveLength(3)
  })
})

describe('the connections of a server', () => {
  const n2 = nodeId('n2')
  const open = () => {
    const scheduler = new VirtualScheduler()
    const connections = new Connections({ idleTimeoutMs: 30, scheduler } as never)
    const [ports, told]: [string[][], unknown[]] = [[], []]
    connections.ports$.subscribe((now) => ports.push(Object.keys(now)))
    connections.rejected$.subscribe((rejected) => told.push(rejected))
    return { scheduler, connections, ports, told }
  }

  it('are one to each server: a later one ends the former, whose end changes nothing', () => {
    const { connections, ports } = open()
    const [former, later] = [fakeSocket(), fakeSocket()]
    connections.take(n2, former.webSocket, { bytesRead: 0 } as never)
    connections.take(n2, later.webSocket, { bytesRead: 0 } as never)
    expect([former.socket.isOver, later.socket.isOver, ports]).toEqual([true, false, [[], ['n2'], ['n2']]])
    connections.cut('n3')
    connections.cut('n2')
    expect([later.socket.isOver, ports.at(-1)]).toEqual([true, []])
  })

  it('are given keep-alives, and end in silence', () => {
    const { scheduler, connections } = open()
    const { socket, webSocket } = fakeSocket()
    connections.take(n2, webSocket, { bytesRead: 0 } as never)
    scheduler.runUntil(29)
    expect([socket.pings, socket.isOver]).toEqual([2, false])
    scheduler.runUntil(30)
    expect(socket.isOver).toBe(true)
    scheduler.runUntil(90)
    expect(socket.pings).toBe(2)
  })

  it.each([
    ['ERR_TLS_CERT_ALTNAME_INVALID', 1],
    ['WS_ERR_INVALID_OPCODE', 1],
    ['CERT_HAS_EXPIRED', 1],
    ['ECONNRESET', 0],
    [undefined, 0],
  ])('tell mistakes of the other end, and not that a connection broke: %s', (code, times) => {
    const { connections, told } = open()
    connections.reportMistake(n2, 'frame', Object.assign(new Error('why'), code === undefined ? {} : { code }))
    expect(told).toEqual(Array(times).fill({ _tag: 'Rejected', from: 'n2', kind: 'frame', reason: 'why' }))
  })
})

describe('a proof', () => {
  it('is of one session and one key', () => {
    const proof = proofOf('key', 1)
    expect([isProof('key', 1, proof), isProof('key', 2, proof), isProof('other', 1, proof), isProof('key', 1, null)]).toEqual([
      true,
      false,
      false,
      false,
    ])
    expect(historyOf('key')).toMatch(/^[\w-]{16}$/)
    expect(historyOf('other')).not.toBe(historyOf('key'))
  })
})
