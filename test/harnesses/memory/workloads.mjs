// Ordinary commands that change much more than their size suggests. `limit` is maxStateBytes, and all sizes follow it.

/** `count` shows that each acknowledged command has taken effect once. */
export const sliceOf = ({ answer, slice, table }, z) =>
  slice({
    name: 'work',
    initial: { count: 0, text: '', list: [], rows: table() },
    reducers: (reducer) =>
      Object.fromEntries(
        Object.entries(recipes).map(([name, recipe]) => [
          name,
          reducer(z.any(), (draft, payload) => {
            draft.count++
            return answer(recipe(draft, payload))
          }),
        ]),
      ),
  })

/** A text of two bytes for each character, in memory of its own. */
const textOf = (bytes, seed) => [`€${seed}`, ' '.repeat(bytes / 2)].join('')
const times = (length, make) => Array.from({ length }, (_, i) => make(i))

const recipes = {
  refilled: ({ rows, count }, [length, bytes]) => {
    rows.clear()
    for (let i = 0; i < length; i++) rows.set(`${count}/${i}`, { views: 0, text: textOf(bytes, count) })
  },
  viewed: ({ rows }) => rows.forEach((row) => row.views++),
  appended: (draft, bytes) => void (draft.text += textOf(bytes, draft.count)),
  listed: (draft, length) => void (draft.list = Array(length).fill(0)),
  marked: ({ list, count }) => void (list[0] = list[list.length - 1] = count),
  imported: ({ rows }, all) => all.forEach((row, i) => rows.set(`${i}`, row)),
  ignored: () => undefined,
  asked: ({ count }) => times(20_000, () => (count % 2 === 0 ? [] : {})),
}

/**
 * After `first`, the command `each` is dispatched `count` times: in turn, at once, at once by a page, or once by each
 * of as many pages. Only with `mayOverload` may one of them be refused.
 */
export const workloads = {
  refills: (limit) => ({ each: () => ['refilled', [limit / 8 / 8_192, 8_192]], count: 64, how: 'inTurn' }),
  'whole-refills': (limit) => ({ each: () => ['refilled', [(limit * 0.75) / 8_192, 8_192]], count: 6, how: 'atOnce' }),
  burst: (limit) => ({ first: ['refilled', [limit / 64 / 1_024, 1_024]], each: () => ['viewed'], count: 400, how: 'atOnce' }),
  'long-text': (limit) => ({ first: ['appended', limit / 32], each: () => ['appended', 8], count: 300, how: 'byPage' }),
  'long-list': (limit) => ({ first: ['listed', limit / 64], each: () => ['marked'], count: 64, how: 'byPages' }),
  'large-row': (limit) => ({ first: ['refilled', [1, limit / 8]], each: () => ['viewed'], count: 64, how: 'byPages' }),
  payloads: (limit) => ({ each: (i) => ['ignored', textOf(Math.min(limit / 8, 6e6), i)], count: 100, how: 'inTurn' }),
  answers: () => ({ each: () => ['asked'], count: 100, how: 'atOnce' }),
  import: (limit) => ({
    each: (i) => ['imported', times(Math.min(limit / 8_192, 16_000), (n) => ({ n, text: textOf(256, i) }))],
    count: 200,
    how: 'atOnce',
    mayOverload: true,
  }),
}
