import { map, type Observable } from 'rxjs'
import { isAlarmed } from '../../../src/service/hashCheck/hashCheck.js'
import { createStateCompleter } from '../../../src/store/values/initialPaths.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import type { BatchName, LogPosition } from '../../../src/store/page/messages.js'
import type { CaughtUp } from '../../../src/store/page/server.js'
import type { State } from '../../../src/store/values/state.js'
import { addFootprint, budgetOf } from '../../../src/store/changes/footprint.js'
import { diff } from '../../../src/store/values/diff.js'
import { applyPatches } from '../../../src/store/values/applyPatches.js'
import { stateToJson } from '../../../src/store/values/json.js'
import type { StoreInternals } from '../internals.js'
import {
  type ChangeText,
  changeText,
  type Feed,
  type Feeds,
  type FeedText,
  messageOf,
  needsSnapshot,
  type PageConnection,
  sliceText,
} from './feed.js'
import type { TunedServeStore } from './options.js'
import { Ring } from './ring.js'
import { SnapshotCache } from './snapshotCache.js'

/** A message holds more than one change, up to this size. */
const messageBytes = 1 << 16

/** Before every change that a ring has. */
const beforeAll = -1

/**
 * The feeds of a server without a `view`. They share a ring with a change for each entry of the log, as the rings of
 * the other servers have. So a page goes on at any of them.
 */
export class WholeStateFeeds implements Feeds {
  readonly limits = undefined
  private readonly pages = new Set<PageConnection>()
  private readonly ring: Ring<ChangeText>
  private readonly snapshots: SnapshotCache
  private state: State

  constructor(
    private readonly store: Pick<StoreInternals, 'replica$' | 'rootReducer' | 'version'>,
    { maxRingBytes, scheduler }: TunedServeStore,
  ) {
    const { changes, state } = store.replica$.value
    const last = changes.at(-1)
    this.state = state
    this.ring = new Ring(maxRingBytes, last === undefined || last.command === null ? null : { index: last.index, term: last.term! })
    // Only snapshots get what is new in this code. The changes stay those of every server, and add it again.
    const complete = createStateCompleter(store.rootReducer.initial, store.version)
    const replica = (): ReplicaState => ({ ...store.replica$.value, state: complete({ ...store.replica$.value, state: this.state }) })
    this.snapshots = new SnapshotCache({ replica, ring: this.ring, scheduler })
  }

  join(page: PageConnection, _: unknown, log: CaughtUp['log']): Feed {
    const { ring, snapshots, pages } = this
    const { hello } = page
    const names = hello.slices === undefined ? null : new Set(hello.slices)
    // No snapshot may be older than the state with which the page came.
    const has = log === 'Same' ? hello.has!.place : null
    let position = has === null || isAlarmed(this.store.replica$.value.hashCheck) ? beforeAll : (ring.after(has) ?? beforeAll)
    const snapshot = (isPresent: boolean): Observable<FeedText> =>
      snapshots.textOf(names, isPresent, has?.index).pipe(
        map((text) => {
          position = text.position
          return { ...text, _tag: 'Snapshot' }
        }),
      )
    const named = ({ head, slices }: ChangeText): ChangeText => ({ head, slices: slices.filter(({ name }) => names?.has(name) !== false) })
    pages.add(page)
    return {
      isResumed: position !== beforeAll,
      next: () => {
        if (!ring.has(position)) return snapshot(false)
        const changes = ring.from(position, messageBytes)
        if (changes.some((change) => needsSnapshot(hello, change))) return snapshot(true)
        position += changes.length
        return changes.length === 0 ? null : messageOf(changes.map(named))
      },
      confirm: () => undefined,
      updateUser: () => false,
      ask: () => page.close('badMessage'),
      leave: () => void pages.delete(page),
    }
  }

  update(replica: ReplicaState): void {
    try {
      this.advance(replica)
    } catch (error) {
      // The ring lacks a change, so no page may go on in it.
      this.state = replica.state
      this.ring.restart()
      throw error
    }
    if (replica.changes.length > 0) for (const page of this.pages) page.pump()
  }

  private advance(replica: ReplicaState): void {
    const { changes, state } = replica
    // A larger change would hardly fit the ring, and its text could fill the heap. Pages get a snapshot instead.
    const maxFootprint = 2 * Math.max(this.ring.maxBytes, budgetOf(replica))
    let end = 0
    while (end < changes.length) {
      const begin = end
      const { index, term, command, session, serial } = changes[begin]!
      while (changes[end]?.index === index) end++
      const patches = changes.slice(begin, end).map((change) => change.patches)
      const next =
        end === changes.length
          ? state
          : applyPatches(
              this.state,
              patches.flatMap((make) => make()),
            )
      if (command === null || patches.reduce(addFootprint, 0) > maxFootprint) this.ring.restart()
      else this.add(next, { index, term: term! }, { session: session!, serial: serial! })
      this.state = next
    }
  }

  private add(next: State, place: LogPosition, batch: BatchName): void {
    const slices = Object.keys({ ...this.state, ...next }).flatMap((name) => {
      const patches = diff(this.state[name], next[name], [name])
      return patches.length === 0 ? [] : [sliceText(name, patches, stateToJson(patches))]
    })
    const change = changeText(place, [batch], slices)
    const bytes = slices.reduce((sum, { text }) => sum + Buffer.byteLength(text), change.head.length)
    this.ring.add(place, change, bytes)
  }
}
