import { describe, expect, it } from '@jest/globals'
import { keepAlive, writtenIn } from '../../streams/network/tcp/keepAlive.js'
import { FrameReader } from '../../streams/network/tcp/frame.js'
import { silence } from '../../streams/network/silence.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'

describe('the silence of a socket', () => {
  it('is reported after `idleTimeoutMs`; keep-alives are given until then', () => {
    const scheduler = new VirtualScheduler()
    const socket = { bytesRead: 100 }
    const reported: string[] = []
    const report = (what: string) => () => reported.push(`${what} at ${scheduler.now()}`)
    const watching = silence(socket, { idleTimeoutMs: 29, scheduler }, report('sign')).subscribe(report('silence'))
    scheduler.runUntil(15)
    socket.bytesRead++
    scheduler.runUntil(50)
    expect(reported).toEqual(['sign at 10', 'sign at 20', 'sign at 30', 'sign at 40', 'silence at 50'])
    watching.unsubscribe()
    scheduler.runUntil(100)
    expect(reported).toHaveLength(5)
  })
})

describe('a keep-alive', () => {
  const payloadOf = (frame: Uint8Array): Uint8Array => {
    let found = new Uint8Array()
    new FrameReader(100).push(frame, (_, payload) => {
      found = Uint8Array.from(payload)
      return true
    })
    return found
  }

  it.each([
    ['no server tells', []],
    ['only group 0 tells', [[0, 2 ** 40]]],
    [
      'several groups tell',
      [
        [0, 5],
        [7, 6],
        [2 ** 32 - 1, 0],
      ],
    ],
  ] as const)('tells how much the servers have written: %s', (_, written) => {
    expect(writtenIn(payloadOf(keepAlive(written)))).toEqual(written)
  })

  it('leaves out what no server counts to, and half a group', () => {
    const payload = payloadOf(
      keepAlive([
        [0, 2 ** 53],
        [7, 6],
        [8, 7],
      ]),
    )
    expect(writtenIn(payload.subarray(0, -1))).toEqual([[7, 6]])
  })
})
