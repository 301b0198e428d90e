import { expect, it } from '@jest/globals'
import { atOnce, shared } from '../../../../src/timeSlices.js'
import { TrackedRun } from '../../../../src/products/store/query/tracking.js'
import { selectForPage } from '../../../../src/products/store/query/pageResult.js'
import { createCursorCipher } from '../../../../streams/products/store/serve/signing.js'
import { tableFrom } from '../../../../streams/store.js'
import { collectUntil } from '../../../collector.js'
import { issue, queries } from './work.js'

const selected = () => {
  const state = { work: { issues: tableFrom({ a: issue(1) }).index('board', ['team', 'status', 'rank']) } }
  const asked = { name: 'board', query: queries.board, args: { team: 'acme', limit: 3 } }
  const selecting = { ...asked, cursors: createCursorCipher('key'), maxSize: { rows: 10, bytes: 1_000 } }
  return { state: new WeakRef(state), making: shared(selectForPage(new TrackedRun(state), { user: null, version: 1, now: 0 }, selecting)) }
}

it('a result that is made does not keep the state of its run', async () => {
  const { state, making } = selected()
  const made = atOnce(making())
  await collectUntil(() => state.deref() === undefined)
  expect([state.deref() === undefined, atOnce(making()) === made, made.size.rows]).toEqual([true, true, 1])
})
