import { describe, expect, it } from '@jest/globals'
import { EMPTY, Subject, throwError } from 'rxjs'
import { nodeId, snapshotRef } from '../src/raft/ids.js'
import type { RaftEvent } from '../src/raft/event.js'
import { type SnapshotCheck, type SnapshotEffect, snapshotStore } from '../streams/storage/snapshotStore.js'
import type { SnapshotStorage } from '../streams/storage/storage.js'
import { inVirtualTime } from '../streams/testing/marbles.js'
import { marblesWith } from './marblesWith.js'
import { piece } from './effects.js'

const marbles = marblesWith(it)

const chunk: SnapshotEffect = { _tag: 'ReadChunk', peer: nodeId('n2'), ref: snapshotRef(1), offset: 1, maxBytes: 2 }
const events: Record<string, RaftEvent> = {
  c: { _tag: 'ChunkStored', ref: snapshotRef(7), offset: 1 },
  t: { _tag: 'SnapshotStored', ref: snapshotRef(7), size: 2 },
  u: { _tag: 'SnapshotRefused', ref: snapshotRef(7) },
}
const never: SnapshotStorage = { store: () => new Subject(), read: () => new Subject<Uint8Array>(), discard: () => new Subject() }

describe('snapshots', () => {
  describe('of a leader', () => {
    const fromLeader = { s: piece(7, 0, false, 'n2'), l: piece(7, 1, true, 'n2'), o: piece(7, 1, true) }
    const whole = { w: Uint8Array.of(0, 1) }

    marbles(
      'are read and checked when they are complete, before anything else is done',
      ({ hot, cold, expectObservable, expectSubscriptions }) => {
        const effect = '  -s--l---------'
        const event = '   --c-------t---'
        const reading = ' ------^!'
        const checking = '-------^--!'
        const [read, checked] = [cold('-(w|)', whole), cold('x-y|')]
        const seen: unknown[] = []
        const check = (snapshot: unknown) => {
          seen.push(snapshot)
          return checked
        }
        const storage = { ...never, store: ({ last }: { last: boolean }) => cold(last ? '--|' : '-|'), read: () => read }
        expectObservable(hot(effect, fromLeader).pipe(snapshotStore(storage, check))).toBe(event, events)
        expectSubscriptions(read.subscriptions).toBe(reading)
        expectSubscriptions(checked.subscriptions).toBe(checking)
      },
    )

    const failing: ReadonlyArray<{ readonly what: string; readonly check: SnapshotCheck }> = [
      { what: 'that fails the check is refused', check: () => throwError(() => new Error('no store')) },
      {
        what: 'for which the check throws is refused',
        check: () => {
          throw new Error('no store')
        },
      },
    ]
    for (const { what, check } of failing)
      marbles(what, ({ hot, cold, expectObservable }) => {
        const storage = { ...never, store: () => cold('-|'), read: () => cold('(w|)', whole) }
        expectObservable(hot('-l', fromLeader).pipe(snapshotStore(storage, check))).toBe('--u', events)
      })

    marbles("are not checked without a check, and a server's own never are", ({ hot, cold, expectObservable }) => {
      const storage = { ...never, store: () => cold('-|') }
      expectObservable(hot('-l', fromLeader).pipe(snapshotStore(storage))).toBe('--t', events)
      expectObservable(hot('-o', fromLeader).pipe(snapshotStore(storage, () => throwError(() => new Error('never asked'))))).toBe(
        '--t',
        events,
      )
    })
  })

  const failure = new Error('no such file')
  it.each([
    { what: 'fails', read: () => throwError(() => failure) },
    {
      what: 'throws',
      read: () => {
        throw failure
      },
    },
  ])('end with the error of a storage that $what', ({ read }) => {
    inVirtualTime(({ hot, expectObservable }) => {
      expectObservable(hot('-r', { r: chunk }).pipe(snapshotStore({ ...never, read }))).toBe('-#', {}, failure)
    })
  })

  it('a disk that answers at once gets each call once, however many follow from the answers', () => {
    const effect$ = new Subject<SnapshotEffect>()
    let stored = 0
    effect$.pipe(snapshotStore({ ...never, store: () => EMPTY })).subscribe(() => {
      if (++stored < 100_000) effect$.next(piece(7, stored))
    })
    effect$.next(piece(7, 0))
    expect(stored).toBe(100_000)
  })
})
