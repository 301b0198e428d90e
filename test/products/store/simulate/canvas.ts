import { ok } from 'node:assert/strict'
import * as t from 'io-ts'
import { minBudget } from '../../../../src/products/store/changes/footprint.js'
import { slice } from '../../../../streams/store.js'
import type { SimulatedApp, SimulatedUser } from '../../../../streams/products/store/simulate/application.js'

/* An application whose bursts the leader must split: three of its commands use up the budget of a batch. */

const canvas = slice({
  name: 'canvas',
  initial: { text: '.'.repeat(minBudget / 6), strokes: Array<string>() },
  reducers: (reducer) => ({
    painted: reducer(t.string, (draft, id) => {
      draft.text = id + draft.text.slice(id.length)
      draft.strokes.push(id)
    }),
  }),
})

const painter = ({ dispatch }: SimulatedUser<unknown, 'canvas/painted'>): Promise<unknown> =>
  Promise.allSettled(Array.from({ length: 5 }, () => dispatch(canvas.painted(crypto.randomUUID().slice(0, 8))).result()))

export const canvasOf = (seed: number) => (): SimulatedApp<{ canvas: typeof canvas }, string> => ({
  slices: { canvas },
  maxStateBytes: 8 * minBudget,
  sessionTtlMs: seed % 3 === 0 ? 5_000 : 600_000,
  serve: {
    offline: seed % 2 === 0,
    heartbeatMs: 1_000,
    authenticate: (token) => token!,
    mayDispatch: () => true,
    view: (state) => ({ canvas: { ...state.canvas, text: '' } }),
  },
  page: (store) => {
    store.optimistic$.subscribe(({ canvas: { strokes } }) => ok(new Set(strokes).size === strokes.length, 'A stroke was shown twice.'))
  },
  users: { ann: painter, ben: painter },
})
