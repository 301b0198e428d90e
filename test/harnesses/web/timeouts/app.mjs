/** The application of the replicas and the pages: a table of issues with two indexes. */
import { slice, table } from 'rxraft/store'
import { z } from 'zod'

const { crypto } = globalThis

const Issue = z.object({ id: z.string(), team: z.number(), title: z.string(), text: z.string() })

export const issues = slice({
  name: 'issues',
  initial: table().index('team').index('board', ['team', 'title']),
  reducers: (reducer) => ({
    filed: reducer(z.array(Issue), (draft, rows) => {
      for (const row of rows) draft.set(row.id, row)
    }),
  }),
})

/** A new version of the issue with this number. It has about 500 bytes. */
export const issueOf = (number) => ({
  id: `i${number}`,
  team: number % 100,
  title: crypto.randomUUID(),
  text: crypto.randomUUID().repeat(12),
})
