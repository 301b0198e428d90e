import * as t from 'io-ts'
import { crc32 } from '../../../../../src/crc32.js'
import type { Migration } from '../../../../../src/products/store/versions/migration.js'
import { type Answer, answer, decline } from '../../../../../src/values/reply.js'
import { reducer, type ReducerContext } from '../../../../../src/products/store/reduce/reducer.js'
import { type Command, slice } from '../../define/slice.js'
import type { SliceDraft } from '../../../../../src/values/tableTypes.js'
import { utf8 } from '../../../../wire/codec.js'
import { oneOf } from '../../../../testing/simulate/random.js'
import { type Cards, migratedCards, noCards, play } from './cards.js'

/** What the store of a simulation holds. It stays small, and yet shows every command and their order. */
export interface Journal {
  /** How many commands were reduced. */
  count: number
  /** A checksum of all of them in their order, each with the version in which it was reduced, and its searches. */
  checksum: number
  /** The last ten. */
  last: string[]
  /** The versions to which the state was migrated. */
  versions: number[]
  cards: Cards
}

/** Answers with the number of the command. */
const note = (draft: SliceDraft<Journal>, token: string, { version, user }: ReducerContext): Answer<number> => {
  draft.count++
  const found = play(draft.cards, draft.checksum, user)
  draft.checksum = crc32(utf8.encode(`${draft.checksum} ${version} ${user} ${token} ${found.join()}`))
  draft.last.push(token)
  if (draft.last.length > 10) draft.last.shift()
  return answer(draft.count)
}

const initial: Journal = { count: 0, checksum: 0, last: [], versions: [], cards: noCards }

const journal = slice({
  name: 'journal',
  initial,
  reducers: {
    added: reducer(t.string, note),
    /** It came with the second release. */
    addedLater: reducer(t.string, note, { since: 2 }),
    /** It throws when it has changed its draft. Nothing of that may stay. */
    failed: reducer(t.string, (draft: SliceDraft<Journal>, token, context) => {
      note(draft, token, context)
      throw new Error('a reducer that fails')
    }),
    declined: reducer(t.string, (draft: SliceDraft<Journal>, token, context) => {
      note(draft, token, context)
      return decline(token)
    }),
  },
})

export const slices = { journal }

const kinds = [journal.added, journal.added, journal.added, journal.addedLater, journal.failed, journal.declined] as const

/** The next command. No other has its token. */
export const drawCommand = (random: () => number, token: string): Command<string, unknown, unknown, string> => oneOf(random, kinds)(token)

const toSecond: Migration = (state) => {
  const before = state['journal'] as Journal
  return { ...state, journal: { ...before, versions: [...before.versions, 2], cards: migratedCards(before.cards) } }
}

export const migrations: Readonly<Record<number, Migration>> = { 2: toSecond }
