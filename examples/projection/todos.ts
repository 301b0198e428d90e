import { slice } from 'rxraft/store'
import { z } from 'zod'

/** The texts of the todos, by their ids. */
export const todos = slice({
  name: 'todos',
  initial: {} as Record<string, string>,
  reducers: (reducer) => ({
    written: reducer(z.object({ id: z.uuid(), text: z.string() }), (draft, { id, text }) => {
      draft[id] = text
    }),
    removed: reducer(z.uuid(), (draft, id) => {
      Reflect.deleteProperty(draft, id)
    }),
  }),
})
