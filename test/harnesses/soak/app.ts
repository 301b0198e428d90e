import { z } from 'zod'
import type * as Library from '../../../streams/store.js'

export const keys = 500

/** The store of the replicas and of their pages, made with the library of any build. */
export const appOf = ({ slice, table, queryFor }: typeof Library) => {
  const initial = table<{ text: string }>()
  const notes = slice({
    name: 'notes',
    initial,
    reducers: (reducer) => ({ written: reducer(z.tuple([z.string(), z.string()]), (rows, [key, text]) => rows.set(key, { text })) }),
  })
  const query = queryFor<{ notes: typeof initial }>()
  const queries = { note: query(z.string(), { allow: () => true, select: (state, key) => state.notes.get(key) ?? null }) }
  return { notes, slices: { notes }, queries }
}
