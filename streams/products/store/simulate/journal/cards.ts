import { mapRows } from '../../../../../src/products/store/table/derived.js'
import { table } from '../../../../../src/products/store/table/table.js'
import type { SliceDraft, Table } from '../../../../../src/values/tableTypes.js'

/* The table in the store of a simulation. Few keys and values make commands meet each other's rows. */

export interface Card {
  owner: string | null
  points: number
  tags: number[]
}

export const noCards = table<Card>().index('tags').index('rank', ['owner', 'points'])
export type Cards = typeof noCards

const keys = ['a', 'b', '10', '9', '', '__proto__', '$bytes', 'é\t😀']
const tags = [0, 1, 2]

/** Adds, changes or deletes a row, as `seed` decides. Returns the keys that the indexes then find. */
export const play = (cards: SliceDraft<Cards>, seed: number, user: string | null): ReadonlyArray<string> => {
  const key = keys[seed % keys.length]!
  const tag = tags[seed % tags.length]!
  const card = cards.get(key)
  if (card === undefined) cards.set(key, { owner: user, points: 0, tags: [tag] })
  else if (card.tags.length > 2) cards.delete(key)
  else {
    card.owner = user
    card.points += tag - 1
    card.tags.push(tag)
  }
  return [...cards.by('tags', tag).keys(), ...cards.range('rank', { reverse: true, limit: 2 }).keys()]
}

/** The table of the next version. An indexed field of each row is another. */
export const migratedCards = (cards: Cards): Table<Card> => mapRows(cards, (card) => ({ ...card, points: 1 - card.points }))

/** A wrong key, or a search whose index gives other rows than `filter` does. Null if there is none. */
export const wrongSearchIn = (cards: Cards): string | null => {
  const unknown = [...cards.keys()].find((key) => !keys.includes(key))
  if (unknown !== undefined) return `no command has made the row ${JSON.stringify(unknown)}`
  for (const tag of tags) {
    const found = JSON.stringify([...cards.by('tags', tag).keys()])
    const filtered = JSON.stringify([...cards].filter(([, card]) => card.tags.includes(tag)).map(([key]) => key))
    if (found !== filtered) return `the tag ${tag} finds ${found}, and the rows ${filtered} have it`
  }
  return null
}
