import { describe, expect, it } from '@jest/globals'
import { concatMap, from, of, tap } from 'rxjs'
import type { Write } from '../../../src/raft/effect.js'
import { term } from '../../../src/raft/ids.js'
import { members, votersOnly } from '../../../src/raft/state/configuration.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { recordsOf } from '../../../streams/storage/memory/writes.js'
import { storageConformance } from '../../../streams/testing/conformance/storageConformance.js'
import { turn } from '../../../streams/testing/conformance/testIt.js'
import { firstFailureOf } from './mistakes.js'
import { RowStorage } from './rowStorage.js'

/** Gets the storage, and its correct parts. Returns the wrong parts. */
type Mistake = (storage: RowStorage, right: Omit<RowStorage, 'open'>) => Partial<RowStorage>

const failureWith = (mistake: Mistake) => {
  const make = () => {
    const storage = new RowStorage()
    return { storage: Object.assign(storage, mistake(storage, Object.assign({}, storage))), scheduler: new VirtualScheduler() }
  }
  return firstFailureOf((it) => storageConformance(it, { make, hasIncarnation: false, survivesPowerLoss: false }))
}

const inEntry =
  (change: (entry: Entry) => object): Mistake =>
  (_, { put }) => ({ put: (index, entry) => put(index, { ...entry, ...change(entry) }) })
const inWrite =
  (change: (write: Write, storage: RowStorage) => Partial<Write> | false): Mistake =>
  (storage, { write }) => ({ write: (given) => write({ ...given, ...change(given, storage) }) })
const inBatch =
  (change: (writes: Write[]) => Write[]): Mistake =>
  (_, { writeAll }) => ({ writeAll: (writes) => writeAll(change(writes)) })
/** Without a transaction: a crash may come between two steps. */
const inSteps =
  (split: (write: Write) => ReadonlyArray<Write>): Mistake =>
  (_, { write }) => ({
    writeAll: (writes) =>
      from(writes.flatMap(split)).pipe(
        concatMap((step) => Promise.resolve(step)),
        tap(write),
      ),
  })
const only = (write: Write, part: Partial<Write>): Write => ({
  ...write,
  snapshot: null,
  hardState: null,
  truncateFrom: null,
  entries: [],
  ...part,
})

const mistakes: Record<string, Mistake> = {
  'orders its entries as text': (_, { indexes }) => ({ indexes: () => indexes().sort() }),
  'orders them by little-endian keys': (_, { indexes }) => ({ indexes: () => indexes().sort((a, b) => (a % 256) - (b % 256)) }),
  'keeps 32 bits of an index': (_, { put }) => ({ put: (index, entry) => put(index >>> 0, entry) }),
  'reads only 1,000 entries': (_, { indexes }) => ({ indexes: () => indexes().slice(0, 1_000) }),
  'skips an entry between two pages': (_, { indexes }) => ({ indexes: () => indexes().filter((_, i) => i !== 500) }),
  'reads only the first MiB': ({ rows }, { indexes }) => ({
    indexes: () => {
      let bytes = 0
      return indexes().filter((index) => (bytes += rows.get(index)!.size) <= 2 ** 20)
    },
  }),
  'deletes only 1,000 entries': (_, { remove }) => ({ remove: (indexes) => remove(indexes.slice(0, 1_000)) }),
  'inserts only 999 entries': inWrite(({ entries }) => ({ entries: entries.slice(0, 999) })),
  'takes only 100 writes of a batch': inBatch((writes) => writes.slice(0, 100)),

  'overwrites entries, and never truncates': () => ({ truncate: () => undefined }),
  'truncates one entry too few': (_, { truncate }) => ({ truncate: (from) => truncate(from + 1) }),
  'truncates one entry too many': (_, { truncate }) => ({ truncate: (from) => truncate(from - 1) }),
  'truncates only when it appends': inWrite(({ entries }) => entries.length === 0 && { truncateFrom: null }),
  'does all truncations of a batch first': inBatch((writes) => [
    ...writes.map((write) => only(write, { truncateFrom: write.truncateFrom })),
    ...writes.map((write) => ({ ...write, truncateFrom: null })),
  ]),

  'ignores keepsSuffix: false': (_, { compact }) => ({ compact: (pointer) => compact({ ...pointer, keepsSuffix: true }) }),
  'ignores keepsSuffix: true': (_, { compact }) => ({ compact: (pointer) => compact({ ...pointer, keepsSuffix: false }) }),
  'compacts after it appends': inBatch((writes) =>
    writes.flatMap((write) => [{ ...write, snapshot: null }, only(write, { snapshot: write.snapshot })]),
  ),
  'takes only the first snapshot of a batch': inBatch((writes) =>
    writes.map((write) => (write === writes.find(({ snapshot }) => snapshot) ? write : { ...write, snapshot: null })),
  ),
  'keeps only the names of a configuration': (_, { compact }) => ({
    compact: ({ base, ...rest }) => compact({ ...rest, base: { ...base, configuration: votersOnly(members(base.configuration)) } }),
  }),

  'keeps a vote into the next term': (storage, { vote }) => ({
    vote: (next) => vote({ ...next, votedFor: next.votedFor ?? storage.hardState.votedFor }),
  }),
  'writes a vote only with a new term': (storage, { vote }) => ({
    vote: (next) => next.currentTerm > storage.hardState.currentTerm && vote(next),
  }),
  'clears its vote with the next write': inWrite(
    ({ hardState }, storage) => !hardState && { hardState: { ...storage.hardState, votedFor: null } },
  ),
  'takes the vote from the last write of a batch': inBatch((writes) =>
    writes.map((write) => ({ ...write, hardState: writes.at(-1)!.hardState })),
  ),
  'keeps 32 bits of its term': (_, { vote }) => ({ vote: (next) => vote({ ...next, currentTerm: term(next.currentTerm >>> 0) }) }),

  'returns terms as strings': inEntry(({ term }) => ({ term: String(term) })),
  'returns terms as bigint': inEntry(({ term }) => ({ term: BigInt(term) })),
  'keeps terms as 32-bit floats': inEntry(({ term }) => ({ term: Math.fround(term) })),
  'forgets a kind that it does not know': inEntry(({ kind }) => ({ kind: typeof kind === 'number' ? 'command' : kind })),
  'returns commands as arrays': inEntry(({ command }) => ({ command: [...command] })),
  'keeps commands as text': inEntry(({ command }) => ({ command: Buffer.from(Buffer.from(command).toString()) })),
  'cuts commands at 400 KB': inEntry(({ command }) => ({ command: command.subarray(0, 400_000) })),
  'keeps the whole buffer of a command': inEntry(({ command }) => ({ command: new Uint8Array(command.buffer) })),
  'skips empty commands': (_, { put }) => ({ put: (index, entry) => entry.size > 0 && put(index, entry) }),
  'overwrites the commands that it is given': inEntry(({ kind, command }) => ({ command: kind === 'command' ? command.fill(1) : command })),

  'appends before it writes the term': inSteps((write) => [{ ...write, hardState: null }, only(write, { hardState: write.hardState })]),
  'writes term and vote in two steps': inSteps((write) => [
    only(write, { hardState: write.hardState && { ...write.hardState, votedFor: null } }),
    write,
  ]),
  'overwrites entries before it truncates the rest': inSteps((write) => [
    { ...write, truncateFrom: null },
    { ...write, snapshot: null },
  ]),
  'writes on after it has released its lock': (_, { write }) => ({
    writeAll: (writes) => from(turn().then(() => writes.forEach(write))),
  }),
  'acknowledges before it writes': (_, { write }) => ({ writeAll: (writes) => of(setImmediate(() => writes.forEach(write))) }),
  'releases its lock when it refuses a server': (storage, { refuse }) => ({
    refuse: () => {
      storage.isLocked = false
      return refuse()
    },
  }),

  'orders the pieces of a snapshot as text': (_, { piecesOf }) => ({
    piecesOf: (ref) => piecesOf(ref).sort((a, b) => (`${a.offset}` < `${b.offset}` ? -1 : 1)),
  }),
  'keeps the newest snapshot, and not the one in use': (storage) => ({
    sweep: () => (storage.pieces = storage.pointer === null ? [] : storage.piecesOf(storage.pieces.at(-1)!.ref)),
  }),
  'never removes unused snapshots': () => ({ sweep: () => undefined }),
  'appends each piece to the snapshot that began last': (storage, { store }) => ({
    store: (piece) => store(piece.offset === 0 ? piece : { ...piece, ref: storage.pieces.at(-1)!.ref }),
  }),
  'discards by a prefix of the ref': (storage) => ({
    discard: (ref) => (storage.pieces = storage.pieces.filter((piece) => !`${piece.ref}`.startsWith(`${ref}`))),
  }),
  'reads into one buffer': (_, { read }) => {
    const buffer = Buffer.alloc(2 ** 18)
    return { read: (...range) => buffer.subarray(0, Buffer.from(read(...range)).copy(buffer)) }
  },
}

it('the suite passes the correct storage, also without transactions', async () => {
  expect(await failureWith(() => ({}))).toBeNull()
  expect(await failureWith(inSteps(recordsOf))).toBeNull()
})

it('the suite passes a storage whose write is a promise', async () => {
  expect(await failureWith((_, { write }) => ({ writeAll: (writes) => from(Promise.resolve(writes.map(write))) }))).toBeNull()
})

describe('the suite fails a storage that', () => {
  it.each(Object.entries(mistakes))('%s', async (_, mistake) => {
    expect(await failureWith(mistake)).toMatch(/must be|is wrong from byte|an interrupted write left|bytes are left/)
  })
})

it('a failure shows the first difference', async () => {
  expect(await failureWith(mistakes['reads only 1,000 entries']!)).toMatch(/log\[1001\] must be \{"term":1,.*\}, not undefined$/)
  expect(await failureWith(mistakes['returns terms as strings']!)).toContain('log[1].term must be 1, not "1"')
})
