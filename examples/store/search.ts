// A small full-text search on an index of words. Fill older rows with a backfill.
// Run: node search.ts
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, queryFor, slice, type StateOf, table } from 'rxraft/store'
import { z } from 'zod'

/**
 * The distinct words of a text, in lower case and without accents. Chinese and Japanese do not
 * separate their words, so split such a text with `Intl.Segmenter`.
 */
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

/**
 * Reads the rows of the rarest word, and checks the other words in each. For web pages, pass
 * `queries: { search }` to `serveStore`, and call
 * `useQuery(page, 'search', { team, text }, { keepPrevious: true })`.
 */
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

if (import.meta.main) {
  await using store = createStore({
    id: 'n1',
    network: memoryNetwork().join('n1'),
    storage: memoryStorage(['n1']),
    slices: { issues },
  })
  store.start()
  await store.dispatch(issues.saved({ id: 'i1', team: 'acme', title: 'Café closed' }))
  const user = { id: 'ann', team: 'acme' }
  console.log(await store.query(search, { team: 'acme', text: 'clo cafe' }, { user }))
}
