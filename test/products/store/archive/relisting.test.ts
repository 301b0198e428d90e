import { expect, it } from '@jest/globals'
import { stepWriter, type WriterEvent } from '../../../../src/products/store/archive/writer.js'
import { initialWriterState, type WriterState } from '../../../../src/products/store/archive/writerState.js'

it.each<[WriterEvent, number]>([
  [{ _tag: 'RoundFailed', problem: 'down' }, 5],
  [{ _tag: 'SegmentsListed', segments: [], wallMs: null }, Infinity],
])('the check of a writer’s uploads for a fork stays due until a listing succeeds: %j', (last, uploadedAfter) => {
  const start: WriterState = { ...initialWriterState({ everyMs: 1_000, keepMs: 1e9 }), uploadedAfter: 5 }
  const events: WriterEvent[] = [{ _tag: 'TimerFired' }, { _tag: 'BasesListed', bases: [] }, last]
  expect(events.reduce((state, event) => stepWriter(state, event, 1_000)[0], start)).toMatchObject({ uploadedAfter })
})
