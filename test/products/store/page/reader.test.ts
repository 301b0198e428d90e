import { expect, it } from '@jest/globals'
import { createMessageReader } from '../../../../streams/products/store/page/framing.js'
import { WrongState } from '../../../../streams/products/store/page/socket.js'
import { outvotedText } from '../../../../src/products/store/page/messages.js'
import { fromJson, toJson } from '../../../../src/values/json.js'

const alive = { _tag: 'Alive' }
const snapshot = { _tag: 'Snapshot', history: 'h', appliedIndex: 7, version: 1, place: null, reduced: null, hasSession: true, parts: 2 }

it('a page hears a snapshot when all of its parts are there, and reads on after it', () => {
  const read = createMessageReader()
  const texts = [toJson(alive), toJson(snapshot), '{"counter"', ':1}', toJson({ ...snapshot, parts: 1 }), '{}', toJson(alive)]
  const heard = texts.map(read).filter(({ _tag }) => _tag !== 'Part')
  expect(heard).toEqual([alive, { ...snapshot, text: '{"counter":1}' }, { ...snapshot, parts: 1, text: '{}' }, alive])
  for (const strange of ['{', '{"_tag":"Later"}']) expect(() => read(strange)).toThrow('load the page again')
})

it('a page takes `Outvoted` for no state, and for no message', () => {
  for (const before of [[], [toJson({ ...snapshot, parts: 1 })], [toJson(snapshot), '{"counter":']])
    expect(() => [...before, outvotedText].map(createMessageReader())).toThrow(WrongState)
})

it('a page of an older release cannot read what an outvoted server sends', () => expect(() => fromJson(outvotedText)).toThrow())
