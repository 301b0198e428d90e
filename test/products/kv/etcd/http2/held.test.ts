import { describe, expect, it } from '@jest/globals'
import { PendingBytes } from '../../../../../streams/products/kv/etcd/http2/pendingBytes.js'

describe('bytes that wait', () => {
  it('are put together', () => {
    const held = new PendingBytes()
    for (const piece of ['a', 'bc', '', 'def']) held.add(Buffer.from(piece))
    expect(held.length).toBe(6)
    expect(held.take(Buffer.from('g')).toString()).toBe('abcdefg')
    expect([held.length, held.size]).toEqual([0, 0])
  })

  it('take no more than twice their length, however small the pieces are', () => {
    const held = new PendingBytes()
    const chunk = Buffer.alloc(1 << 16)
    for (let at = 0; at < 1_000; at++) held.add(chunk.subarray(at, at + 1))
    expect(held.size).toBeLessThanOrEqual(2_000)
    expect(held.take(Buffer.alloc(0)).buffer.byteLength).toBe(1_024)
  })

  it('are not copied if all of them come at once', () => {
    const piece = Buffer.from('all')
    expect(new PendingBytes().take(piece)).toBe(piece)
  })
})
