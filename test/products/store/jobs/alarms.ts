import * as t from 'io-ts'
import { decline, slice, type StateOf, table } from '../../../../streams/store.js'

export const alarms = slice({
  name: 'alarms',
  initial: table<{ at: number | number[] | null }>().index('at'),
  reducers: (reducer) => ({
    set: reducer(t.UnknownRecord, (draft, times) => {
      for (const [id, at] of Object.entries(times)) draft.set(id, { at: at as number })
    }),
    renewed: reducer(t.string, (draft, id, { now }) => draft.set(id, { at: now })),
    deleted: reducer(t.string, (draft, id) => (draft.delete(id) ? undefined : decline('gone'))),
    rung: reducer(t.type({ id: t.string, at: t.number }), (draft, { id, at }) => {
      const row = draft.get(id)
      if (row !== undefined) row.at = [row.at ?? []].flat().filter((other) => other !== at)
    }),
  }),
})

export const ofAlarms = { rows: (state: StateOf<{ alarms: typeof alarms }>) => state.alarms, at: 'at' } as const
