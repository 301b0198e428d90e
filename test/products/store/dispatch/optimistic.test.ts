import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { checkSlices } from '../../../../streams/products/store/testing/checkSlices.js'
import { counter, running } from '../cluster.js'

const visits = slice({
  name: 'visits',
  initial: [] as { count: number }[],
  reducers: (reducer) => ({
    counted: reducer(t.type({ count: t.number }), (draft, visit) => {
      visit.count++
      draft.push(visit)
    }),
  }),
})

describe('a reducer that changes its payload', () => {
  it('gets the dispatched payload in each optimistic run, and at the leader', () => {
    const { store, run } = running({ visits, counter })
    const server = store('n1')
    const shown = new Set<string>()
    const withdrawal = new AbortController()
    server.dispatch(counter.added(1), { signal: withdrawal.signal })
    server.dispatch(visits.counted({ count: 0 }))
    server.optimistic$.subscribe((state) => shown.add(JSON.stringify(state.visits)))
    withdrawal.abort() // The command after it is predicted again.
    run(500)
    expect([...shown]).toEqual(['[{"count":1}]'])
    expect(server.getState()).toEqual({ visits: [{ count: 1 }], counter: 0 })
  })

  it('passes `checkSlices`, which runs it twice', () => {
    expect(checkSlices({ visits }, [visits.counted({ count: 0 })])).toEqual([])
  })
})
