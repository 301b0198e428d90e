import { defer, EMPTY, mergeMap, NEVER, Subject } from 'rxjs'
import type { DiscardSnapshots, Persist, Send } from '../../src/raft/effect.js'
import { nodeId, snapshotRef } from '../../src/raft/ids.js'
import type { LastRun } from '../../src/raft/state/runs.js'
import type { Server } from '../../src/raft/state/server.js'
import { groupCommit } from '../../streams/storage/groupCommit.js'
import { lastRuns } from '../../streams/sinks/lastRuns.js'
import { type SnapshotEffect, snapshotStore } from '../../streams/storage/snapshotStore.js'
import type { Operators } from '../../streams/testing/scenario/check.js'
import { discard, persist, persisted, piece, send } from '../effects.js'
import { newServer } from '../servers.js'
import { milliseconds } from './words.js'

type Given = Persist | Send | DiscardSnapshots

/** A write and a message that waits for it. */
const writeAndSend = (seq: number): ReadonlyArray<Given> => [persist(seq), send(seq, seq)]

/** The lists of runs that a server has one after another. */
const runs = new Map(['i', 'a', 'b', 'c', 'd'].map((letter): [string, ReadonlyArray<LastRun>] => [letter, []]))
const letterOf = new Map([...runs].map(([letter, list]) => [list, letter]))

const reading = { peer: nodeId('n2'), ref: snapshotRef(1), offset: 1 }
const data = Uint8Array.of(1, 2)

/** Operators that use a disk. */
export const disks: Operators = {
  groupCommit: {
    values: {
      ...{ a: writeAndSend(1), b: writeAndSend(2), c: writeAndSend(3), d: writeAndSend(4) },
      ...{ A: send(1), B: send(2), C: send(3), D: send(4) },
      ...{ 1: persisted(1), 2: persisted(2), 3: persisted(3), 4: persisted(4) },
      ...{ p: [persist(1)], q: [persist(2)], n: [send(7)], N: send(7), e: [send(8, 1)], E: send(8), f: [send(9, 2)], F: send(9) },
      ...{ x: [discard(1, 1)], X: discard(1), y: [discard(2)], Y: discard(2) },
    },
    run: ({ hot, cold, text }) => {
      const disk$ = text('disk') === undefined ? NEVER : cold<never>('disk')
      const effect$ = hot<ReadonlyArray<Given>>('effects').pipe(mergeMap((effects) => effects))
      return { answers: effect$.pipe(groupCommit({ write: () => disk$, maxWaitingSends: Number(text('can wait') ?? 9) })) }
    },
  },
  lastRuns: {
    values: Object.fromEntries([...runs].map(([letter, lastRuns]) => [letter, { ...newServer('n1'), lastRuns }])),
    run: ({ hot, text, scheduler }) => {
      const written$ = new Subject<string>()
      const remember = (list: ReadonlyArray<LastRun>) =>
        defer(() => {
          written$.next(letterOf.get(list)!)
          return EMPTY
        })
      const [everyMs = 5] = milliseconds(text('every') ?? '5ms')
      const storage = text('disk') === 'remembers none' ? {} : { remember }
      return { written: written$, events: lastRuns({ storage: () => storage, scheduler, everyMs })(NEVER, hot<Server>('state')) }
    },
  },
  snapshotStore: {
    values: {
      ...{ s: piece(7, 0), l: piece(7, 1, true), r: { _tag: 'ReadChunk', ...reading, maxBytes: 2 }, x: discard(3) },
      ...{ S: { _tag: 'ChunkStored', ref: 7, offset: 1 }, L: { _tag: 'SnapshotStored', ref: 7, size: 2 } },
      ...{ b: data, R: { _tag: 'ChunkRead', ...reading, data } },
    },
    run: ({ hot, cold, text }) => {
      const call = <T>(name: string) => (text(name) === undefined ? NEVER : cold<T>(name))
      const [store$, read$, discard$] = [call<never>('storing'), call<Uint8Array>('reading'), call<never>('removing')]
      const storage = { store: () => store$, read: () => read$, discard: () => discard$ }
      return { events: hot<SnapshotEffect>('effects').pipe(snapshotStore(storage)) }
    },
  },
}
