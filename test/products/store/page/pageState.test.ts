import { describe, expect, it } from '@jest/globals'
import { sessionId } from '../../../../src/products/service/ids.js'
import { hasBatch, loadingState, receiveChanges } from '../../../../streams/products/store/page/pageState.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { counter } from '../cluster.js'

const rootReducer = new RootReducer({ counter })
const changeOf = (index: number, session: number, serial: number) => ({
  place: { index, term: 1 },
  batch: { session, serial },
  patches: [{ op: 'replace' as const, path: ['counter'], value: index }],
})

describe('the state of a page', () => {
  it('has the batches of its own session up to the last one that came, and none of a new session', () => {
    const before = loadingState(rootReducer.initial)
    expect(hasBatch(before, sessionId(3), 0)).toBe(false)
    const after = receiveChanges(before, [changeOf(5, 3, 0), changeOf(6, 3, 4), changeOf(7, 8, 9)], 3)
    expect(after).toMatchObject({ appliedIndex: 7, state: { counter: 7 } })
    expect([0, 4, 5].map((first) => hasBatch(after, sessionId(3), first))).toEqual([true, true, false])
    expect(hasBatch(after, sessionId(7), 0)).toBe(false)
  })
})
