import { expect, it } from '@jest/globals'
import { EventEmitter } from 'node:events'
import type { ServerResponse } from 'node:http'
import { revision } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import type { KeyChange } from '../../../../src/products/kv/keyValue.js'
import { eventStream } from '../../../../streams/products/kv/rest/eventStream.js'
import type { HttpContext } from '../../../../streams/products/kv/rest/httpContext.js'
import { oncePerTurn } from '../../../../streams/products/kv/oncePerTurn.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'

it('a thousand watches cost one JSON of a change, and nothing of it stays after the turn', () => {
  const scheduler = new VirtualScheduler()
  const context = { options: { scheduler, watchStallMs: 1 }, changeTexts: oncePerTurn(scheduler) } as unknown as HttpContext
  const written: string[] = []
  const streams = Array.from({ length: 1_000 }, () => {
    const res = Object.assign(new EventEmitter(), { destroyed: false, write: (text: string) => written.push(text) > 0 })
    return eventStream(context, res as unknown as ServerResponse)
  })
  let readings = 0
  const at = revision(2)
  const kv = {
    key: key('a'),
    value: Uint8Array.of(1),
    createRevision: at,
    modRevision: at,
    get version() {
      return ++readings > 0 ? 1 : 0
    },
  }
  const change: KeyChange = { _tag: 'Put', revision: at, key: kv.key, kv, prevKv: null }
  // Each watch has a list of its own if others saw more of the revision.
  const sendToAll = (): void => streams.forEach(({ send }) => send({ revision: at, changes: [change] }))
  sendToAll()
  expect([readings, written.length, new Set(written).size]).toEqual([1, 1_000, 1])
  expect(written[0]).toContain('"key":"a","value":"AQ=="')
  scheduler.runUntil(0)
  sendToAll()
  expect(readings).toBe(2)
})
