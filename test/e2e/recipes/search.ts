import { queryFor, slice, type StateOf, table } from 'rxraft/store'
import { z } from 'zod'

/** The distinct words of a text, in lower case and without accents. */
const wordsOf = (text: string) => {
  const plain = text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase()
  return [...new Set(plain.match(/[\p{L}\p{N}]+/gu))]
}

const Issue = z.object({ id: z.string(), team: z.string(), title: z.string().max(500) })
type Row = { team: string; title: string; words: string[] }

export const issues = slice({
  name: 'issues',
  initial: table<Row>().index('words', ['team', 'words']),
  reducers: (reducer) => ({
    saved: reducer(Issue, (rows, { id, team, title }) => {
      rows.set(id, { team, title, words: wordsOf(title) })
    }),
  }),
})

const query = queryFor<StateOf<{ issues: typeof issues }>, { id: string; team: string }>()

export const search = query(z.object({ team: z.string(), text: z.string().max(100) }), {
  allow: (_, { team }, { user }) => user.team === team,
  select: (state, { team, text }) => {
    const words = wordsOf(text)
    const startingWith = (word: string) =>
      state.issues.range('words', { from: [team, word], to: [team, `${word}\uffff`], limit: 2_000 })
    const [rarest = []] = words.map(startingWith).sort((a, b) => a.size - b.size)
    const hits = new Map<string, string>() // A row comes once for each word that matches.
    for (const [id, row] of rarest) {
      const hasAll = words.every((word) => row.words.some((own) => own.startsWith(word)))
      if (hasAll) hits.set(id, row.title)
      if (hits.size === 20) break
    }
    return [...hits].map(([id, title]) => ({ id, title }))
  },
})
