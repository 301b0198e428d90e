import { describe, expect, it } from '@jest/globals'
import { applyPatches, enablePatches } from 'immer'
import * as fc from 'fast-check'
import { assignChanges, Feed, type FeedEvent } from '../../../../streams/products/kv/dashboard/feed.js'

enablePatches()

interface Shown {
  readonly at: number
  readonly members: ReadonlyArray<{ readonly id: string; readonly bars: ReadonlyArray<number> }>
}

const first: Shown = { at: 0, members: [] }
const shown = fc.record({
  at: fc.nat(3),
  members: fc.array(fc.record({ id: fc.constantFrom('n1', 'n2'), bars: fc.array(fc.nat(3), { maxLength: 3 }) }), { maxLength: 3 }),
})

const after = (before: Shown, news: FeedEvent<Shown> | null): Shown =>
  news === null ? before : news._tag === 'State' ? news.state : applyPatches(before, [...news.patches])

describe('a feed', () => {
  it('leads each reader to the present state, however much it has missed', async () => {
    await fc.assert(
      fc.property(fc.array(fc.record({ next: shown, reads: fc.boolean() })), (changes) => {
        const feed = new Feed(first, 'a', 3)
        let reader: Shown = first
        let seen: string | null = null
        for (const { next, reads } of changes) {
          feed.change((draft) => assignChanges(draft, next))
          if (!reads) continue
          const news = feed.since(seen)
          reader = after(reader, news)
          seen = news?.id ?? seen
          expect(reader).toEqual(next)
        }
      }),
    )
  })

  it('takes away a property that the next state lacks', () => {
    const feed = new Feed<{ replicas: Record<string, string> }>({ replicas: { n1: 'Member', n2: 'Member' } }, 'a', 9)
    feed.change((draft) => assignChanges(draft, { replicas: { n2: 'Member' } }))
    expect(feed.since('a-0')).toMatchObject({ patches: [{ op: 'remove', path: ['replicas', 'n1'] }] })
  })

  it('gives patches for at most so many changes, and beyond them the whole state', () => {
    const feed = new Feed(first, 'a', 2)
    const [{ id }] = [feed.since(null)!]
    const tags = [1, 2, 3].map((at) => {
      feed.change((draft) => void (draft.at = at))
      return feed.since(id)?._tag
    })
    expect(tags).toEqual(['Patches', 'Patches', 'State'])
  })

  it.each(['b-1', 'a-9', 'a-', 'a-x', '', 'a--1', 'a-02'])('gives the whole state to a reader who has seen something else: %s', (seen) => {
    const feed = new Feed(first, 'a', 9)
    feed.change((draft) => void (draft.at = 1))
    feed.change((draft) => void (draft.at = 2))
    expect(feed.since(seen)).toEqual({ _tag: 'State', id: 'a-2', state: { ...first, at: 2 } })
  })

  it('says nothing if nothing changed, and touches only what differs', () => {
    const member = (bars: ReadonlyArray<number>) => ({ id: 'n1', bars })
    const feed = new Feed<Shown>({ at: 1, members: [member([1, 2, 3])] }, 'a', 9)
    const { id } = feed.since(null)!
    feed.change((draft) => assignChanges(draft, { at: 1, members: [member([1, 2, 3])] }))
    expect(feed.since(id)).toBeNull()
    feed.change((draft) => assignChanges(draft, { at: 1, members: [member([1, 5, 3])] }))
    expect(feed.since(id)).toMatchObject({ patches: [{ op: 'replace', path: ['members', 0, 'bars', 1], value: 5 }] })
  })
})
