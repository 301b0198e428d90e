import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { decodeNotice, encodeNotice, type Notice } from '../../src/raft/notices.js'

const [one, two, three] = ['3ff0000000000000', '4000000000000000', '4008000000000000']

const released: ReadonlyArray<readonly [Notice, string]> = [
  [{ _tag: 'LeaderClosing' }, ''],
  [{ _tag: 'Removed', commitIndex: 1 }, one],
  [{ _tag: 'Hung', lastApplied: 2 }, `${two}00`],
  [{ _tag: 'SnapshotWanted', lastIndex: 3 }, `${three}0000`],
  [{ _tag: 'Grace', serial: 1, ms: 258, lastIndex: 3 }, `01${one}00000102${three}`],
  [{ _tag: 'Deposed', serial: 1, ms: 258, lastIndex: 3 }, `02${one}00000102${three}`],
  [{ _tag: 'Fitness', missingSlices: 1, unapplied: 2, electionPriority: 3 }, one + two + three],
]

it.each(released)('%j keeps the bytes of 0.6.0', (notice, hex) => {
  expect(Buffer.from(encodeNotice(notice)).toString('hex')).toBe(hex)
  expect(decodeNotice(Buffer.from(`ff${hex}`, 'hex').subarray(1))).toEqual(notice)
})

it.each<Notice>([
  { _tag: 'Conditions', rank: 2, stores: false },
  { _tag: 'Pause', ms: 0 },
  { _tag: 'LinkTried', round: 0, sentAt: 1.5 },
  { _tag: 'LinkAnswered', round: 0, sentAt: 1.5, wouldDesert: true },
  { _tag: 'Desert', bytesPerMs: 1 },
  { _tag: 'Replaced', bytesPerMs: 1 },
])('%j is longer than any notice without a tag', (notice) => {
  expect(encodeNotice(notice).length).toBeGreaterThanOrEqual(32)
  expect(decodeNotice(encodeNotice(notice))).toEqual(notice)
})

it('a later release may add fields', () => {
  const later = Buffer.from('{"_tag":"Conditions","rank":1,"stores":true,"tags":["Später"]}')
  expect(decodeNotice(later)).toEqual({ _tag: 'Conditions', rank: 1, stores: true })
})

it.each(['{"_tag":"Later"}', '{"_tag":"Conditions","rank":"1","stores":true}', 'null', '{'])('%s is dropped', (text) => {
  expect(decodeNotice(Buffer.from(text.padEnd(32)))).toBeNull()
})

it('no bytes make the codec throw', async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 64, size: 'max' }), (data) => expect(() => decodeNotice(data)).not.toThrow()))
})
