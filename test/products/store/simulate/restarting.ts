import * as t from 'io-ts'
import { slice, table } from '../../../../streams/store.js'
import type { SimulatedApp } from '../../../../streams/products/store/simulate/application.js'

const diary = slice({
  name: 'diary',
  initial: table<{ day: number; text: string }>().index('day'),
  reducers: (reducer) => ({
    wrote: reducer(t.type({ day: t.number, text: t.string }), (rows, row) => rows.set(String(row.day % 4), row)),
  }),
})

/**
 * It has the default `snapshots`, and commands that are long enough for restart snapshots. In every second run, sweeps
 * let Raft's snapshot pass them.
 */
export const restartingOf = (seed: number) => (): SimulatedApp<{ diary: typeof diary }> => {
  let day = 0
  return {
    slices: { diary },
    snapshots: {},
    archive: { everyMs: 1_000 },
    ...(seed % 2 === 0 && { forgetAfterMs: 100_000 }),
    users: { ann: ({ dispatch }) => dispatch(diary.wrote({ day: ++day, text: `${day}é`.repeat(2_000) })).result() },
    always: (state) => state.diary.range('day', {}).size === state.diary.size,
  }
}
