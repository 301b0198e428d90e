import { describe, expect, it } from '@jest/globals'
import { type Search, searchHistory } from '../../../cli/dashboard/history.js'
import { realClock } from '../../../streams/base/time/clock.js'
import type { SearchEvent } from '../../../streams/replica/admin/dashboard.js'
import { chooseInventory } from '../../../streams/products/store/archive/openArchive.js'
import {
  base,
  begun,
  cleared,
  damaged,
  deleted,
  founded,
  migrated,
  type Packed,
  segment,
  sinkWith,
  timeAt,
  whole,
} from '../../products/store/archive/recorded.js'

const search = async (objects: ReadonlyArray<Packed>, options: Partial<Search> = {}) => {
  const access = { sink: sinkWith(objects), scheduler: realClock }
  const events: SearchEvent[] = []
  const defaults = { path: ['teams', 'rows', 't1'], before: null, maxFinds: 25, showsPayloads: false }
  const end = await searchHistory(access, await chooseInventory(access, undefined), { ...defaults, ...options }, (event) =>
    events.push(event),
  )
  const found = events.filter((event) => event._tag === 'Found')
  return { found, finds: found.flatMap(({ finds }) => finds), before: end._tag === 'Ended' ? end.before : null }
}

const remark = (text: string) => ({ _tag: 'Remark', text: expect.stringContaining(text) })

describe('the history of a row', () => {
  it('goes back base by base, and says how far it has looked', async () => {
    const { found, finds } = await search(whole)
    expect(found.map(({ sinceMs }) => sinceMs)).toEqual([migrated, deleted, begun].map(timeAt))
    expect(finds).toMatchObject([
      remark('A migration'),
      {
        type: 'teams/deleted',
        user: 'bob',
        at: timeAt(deleted),
        payload: null,
        fields: [{ name: 'name', before: '"Acme"', after: '–' }, {}],
      },
      { type: 'teams/named', user: 'ann', index: founded, fields: [{ before: '–', after: '"Acme"' }, {}] },
    ])
    expect((await search(whole, { showsPayloads: true })).finds[1]).toHaveProperty('payload', '"t1"')
  })

  it.each([1, 2, 3])('is the same in pages of %d, also if a page ends inside an entry', async (maxFinds) => {
    const path = ['teams', 'rows']
    const pages = [await search(whole, { path, maxFinds })]
    while (pages.at(-1)!.before !== null && pages.length < 10)
      pages.push(await search(whole, { path, maxFinds, before: pages.at(-1)!.before }))
    const { finds } = await search(whole, { path })
    expect(finds).toHaveLength(6)
    expect(pages.flatMap((page) => page.finds)).toEqual(finds)
  })

  it('names a gap and a damaged object, and searches on', async () => {
    const { finds } = await search([base(begun), segment(begun, founded), base(migrated), damaged(segment(migrated, cleared))])
    expect(finds).toMatchObject([remark('damaged'), remark('lacks the commands'), { user: 'ann' }])
  })
})
