import type { StoreParts } from '../parts.js'
import { applyPatches } from '../../../src/store/values/patched.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { Feed, type Feeds } from './feed.js'
import type { TunedServeStore } from './options.js'

/**
 * The one feed of a server without a `view`. It has a change for each entry of the log, as the feeds of the other
 * servers have. So a page goes on at any of them.
 */
export const wholeState = ({ replica$ }: StoreParts, { maxRingBytes, scheduler }: TunedServeStore): Feeds<unknown> => {
  const last = replica$.value.changes.at(-1)
  const place = last === undefined || last.command === null ? null : { index: last.index, term: last.term! }
  const feed = new Feed({ state: replica$.value.state, place, replica: () => replica$.value, maxRingBytes, hasPast: true, scheduler })
  return {
    join: (page) => {
      feed.pages.add(page)
      return feed
    },
    leave: (page) => void feed.pages.delete(page),
    confirm: () => undefined,
    update: (replica) => {
      try {
        advance(feed, replica)
      } catch (error) {
        // The ring lacks a change, so no page may go on in it.
        feed.restart(replica.state)
        throw error
      }
      if (replica.changes.length > 0) feed.pump()
    },
  }
}

const advance = (feed: Feed, { changes, state }: ReplicaState): void => {
  let end = 0
  while (end < changes.length) {
    const begin = end
    const { index, term, command, session, serial } = changes[begin]!
    while (changes[end]?.index === index) end++
    const patches = changes.slice(begin, end).flatMap((change) => change.patches())
    const next = end === changes.length ? state : applyPatches(feed.state, patches)
    if (command === null) feed.restart(next)
    else feed.advance(next, { index, term: term! }, [{ session: session!, serial: serial! }])
  }
}
