import { expect, it } from '@jest/globals'
import { PassThrough } from 'node:stream'
import { Outgoing, type Sender } from '../../../../../streams/products/kv/etcd/http2/outgoing.js'

it('answers without a window on their own streams cost nothing until there may be one', () => {
  const out = new Outgoing(new PassThrough(), () => undefined)
  const pushed: string[] = []
  const senderOf = (name: string): Sender => ({ push: () => pushed.push(name) })
  out.wait(senderOf('stuck'), false)
  out.wait(senderOf('waiting'), true)
  out.pushQueue()
  out.streamWindow--
  out.pushQueue()
  expect(pushed).toEqual(['waiting'])
  out.streamWindow++
  out.pushQueue()
  expect(pushed).toEqual(['waiting', 'stuck'])
})
