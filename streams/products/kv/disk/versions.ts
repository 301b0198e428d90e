import { type Base, sweepsFromBytes, type Writes } from '../../../../src/products/kv/base.js'
import { nextRevision, type Revision, revision } from '../../../../src/products/kv/ids.js'
import { contains, type Key, type KeyRange } from '../../../../src/products/service/key.js'
import { type KeyChange, deleteAt, type KeyValue } from '../../../../src/products/kv/keyValue.js'
import type { TimeSliced, Pages } from '../../../../src/timeSlices.js'
import { pairsPerTimeSlice, scanning, TimeSlicedMap } from '../../../../src/products/kv/tree.js'
import type { Break, Rest, Visit } from '../../../../src/products/service/sortedMap.js'
import { changesFrom, versionsFrom } from './checkedRows.js'
import { Damage } from './damage.js'
import type { Database } from './database.js'
import {
  boundOf,
  endOf,
  endOfGroup,
  groupIn,
  haveSameName,
  isCopied,
  isLong,
  isLongKey,
  isThere,
  keyIn,
  nameIn,
  nameOf,
  numberIn,
  revisionOf,
  positionIn,
  positionOf,
  revisionIn,
  rowsFrom,
} from './rowKeys.js'
import { type ChangeRecord, lendRecord, readRecord, readSums, type Sums } from './record.js'
import { LongKeyGroups } from './longKeys.js'
import type { WrittenKeys } from './writtenKeys.js'

/** So many rows of versions that do not count are passed one by one. Beyond that, a search is faster. */
const rowsPassed = 8
const lastChange = 2 ** 32 - 1
/** A time slice of a read ends after so many values, or bytes of them. Each may wait for a page of the disk. */
const valuesPerTimeSlice = 64
const bytesPerTimeSlice = 4 << 20
/** Records stand side by side, but each may take a search for its former version. */
const recordsPerPage = 128

/** A key, and the row of its version at some revision. If it had none then, it is any of its rows. */
interface Found {
  readonly row: Buffer
  readonly isThere: boolean
}

/** Reads the tables of the history. */
export class DiskVersions {
  constructor(
    private readonly database: Pick<Database, 'changes' | 'versions'>,
    /** Called with the revision of each read, before it. */
    private readonly reads: (at: Revision) => void,
    /** Called for each read that fails. */
    private readonly onFailure: (error: unknown) => void,
    private readonly written: WrittenKeys,
  ) {}

  /** Everything up to `revision`. `sums` are those after it. */
  base(revision: Revision, sums: Sums): Base {
    const sumsBefore = (r: Revision): Sums => this.reportingFailure(() => this.sumsBefore(r) ?? sums)
    return {
      revision,
      sweepsFromBytes,
      keysAt: (at) => new KeysAt(this, at, () => sumsBefore(nextRevision(at)).keys),
      changesAt: (r, range) => this.recordsAt(r, (row, position) => this.changeIn(range, readRecord(row), position)),
      writesAt: (r) => this.reportingFailure(() => this.writesAt(r)),
      pastBytesBefore: (r) => sumsBefore(r).pastBytes,
    }
  }

  /** Does a read, and reports a failure. */
  reportingFailure<A>(read: () => A): A {
    try {
      return read()
    } catch (error) {
      this.onFailure(error)
      throw error
    }
  }

  /** The row of the newest version of a key that is not newer than `position`. */
  newest(key: Key, position: Buffer): Buffer | null {
    const start = rowsFrom(nameOf(key), position)
    for (const { key: row } of versionsFrom(this.database, start)) return haveSameName(row, start) ? row : null
    return null
  }

  get(key: Key, at: Revision): KeyValue | undefined {
    if (!this.written.mayHave(key)) return undefined
    this.reads(at)
    const recent = this.recentVersion(key, at)
    if (recent !== undefined) return recent
    const row = this.newest(key, positionOf(at, lastChange))
    return row !== null && isThere(row) ? this.versionIn(row) : undefined
  }

  walk(low: Key, high: Key, at: Revision, groups: LongKeyGroups, visit: Visit<Key, KeyValue>, rest: Rest<Key>): number {
    let visited = 0
    let [passed, values, bytes] = [0, 0, 0]
    let ended: Break | undefined
    const see = (row: Buffer): boolean => {
      const kv = this.versionIn(row)
      visited++
      values++
      bytes += kv.value.length
      return (ended = visit(kv.key, kv)) === undefined
    }
    /** False if the walk ends before the key that `next` gives. */
    const pass = (next: () => Key): boolean => {
      if (++passed <= pairsPerTimeSlice && values < valuesPerTimeSlice && bytes <= bytesPerTimeSlice) return true
      passed = values = bytes = 0
      return (ended = rest(next())) === undefined
    }
    const seeGroup = (name: Buffer): boolean => {
      const group = groups.of(name)
      const first = group.lowest > low ? group.lowest : low
      for (const { row, isThere } of group.unread === null ? [] : this.keysIn(group.unread, group.end, at)) {
        if (!pass(() => first)) return false
        group.unread = endOf(nameIn(row))
        if (!isThere) continue
        const { key, value } = this.versionIn(row)
        group.rows.set(key, Buffer.from(row))
        values++
        bytes += value.length
      }
      groups.finish(group)
      this.reads(at)
      for (const [key, row] of group.rows.entries(first)) {
        if (key >= high) break
        if (!pass(() => key) || !see(row)) return false
      }
      return true
    }
    for (let from: Buffer | null = boundOf(low, false); from !== null;) {
      let name: Buffer | null = null
      for (const { row, isThere } of this.keysIn(from, boundOf(high, true), at)) {
        if (isLong(row)) name = Buffer.from(groupIn(row))
        if (name !== null || !pass(() => keyIn(row)) || (isThere && !see(row))) break
      }
      from = name !== null && seeGroup(name) ? endOfGroup(name) : null
    }
    return ended?.break ?? visited
  }

  /** The number of keys in a range. It reads no values, so its ends must not be long keys. */
  *counting(low: Key, high: Key, at: Revision): TimeSliced<number> {
    let [count, passed] = [0, 0]
    for (let from: Buffer | null = boundOf(low, false); from !== null;) {
      let next: Buffer | null = null
      for (const { row, isThere } of this.keysIn(from, boundOf(high, true), at)) {
        if (isThere) count++
        if (++passed % pairsPerTimeSlice !== 0) continue
        next = endOf(nameIn(row))
        break
      }
      from = next
      if (from !== null) yield
    }
    return count
  }

  /** The version of a key at `at`, if it is known without a search. */
  private recentVersion(key: Key, at: Revision): KeyValue | undefined {
    const position = this.written.newest(key, at)
    const bytes = position && this.database.changes.getBinaryFast(position)
    const kv = bytes && readRecord(bytes).kv
    return kv?.key === key && kv.modRevision === revisionIn(position!) ? kv : undefined
  }

  /** The version of a row whose key is there. */
  private versionIn(row: Buffer): KeyValue {
    const position = positionIn(row)
    const bytes = this.database.changes.getBinaryFast(position)
    if (bytes === undefined) throw new Damage(`the change at revision ${revisionIn(position)} is missing`)
    const { kv } = readRecord(bytes)
    if (kv === null || (kv.modRevision !== revisionIn(position) && !isCopied(position)) || !nameOf(kv.key).equals(nameIn(row)))
      throw new Damage(`the change at revision ${revisionIn(position)} is that of another version`)
    return kv
  }

  /** Each key that has versions, as it was at revision `at`. */
  private *keysIn(start: Buffer, end: Buffer, at: Revision): Generator<Found, void> {
    this.reads(at)
    let first: Buffer | null = null
    let isFound = false
    for (let from: Buffer | null = start; from !== null;) {
      let passed = 0
      let next: Buffer | null = null
      for (const { key: row } of versionsFrom(this.database, from)) {
        if (row.compare(end) >= 0) break
        if (first === null || !haveSameName(row, first)) {
          if (first !== null && !isFound) yield { row: first, isThere: false }
          first = row
          isFound = false
          passed = 0
        }
        if (!isFound && revisionOf(row) <= at) {
          isFound = true
          yield { row, isThere: isThere(row) }
        } else if (++passed > rowsPassed) {
          next = isFound ? endOf(nameIn(row)) : rowsFrom(nameIn(row), positionOf(at, lastChange))
          break
        }
      }
      from = next
    }
  }

  /** Maps the records of a revision with `pick`. No view of the database stays open between two pages. */
  private *recordsAt<T>(r: Revision, pick: Picker<T>): Pages<T> {
    for (let n: number | null = 0; n !== null;) {
      const first: number = n
      const { page, next } = this.reportingFailure(() => this.pageAt(r, first, pick))
      n = next
      yield page
    }
  }

  /** One page, from change `n` on. `next` is the first change after it. */
  private pageAt<T>(r: Revision, n: number, pick: Picker<T>): { readonly page: ReadonlyArray<T>; readonly next: number | null } {
    this.reads(revision(r - 1))
    const page: T[] = []
    let [records, bytes] = [0, 0]
    for (const { key: position, value } of changesFrom(this.database, positionOf(r, n))) {
      if (revisionIn(position) > r) break
      if (++records > recordsPerPage || bytes > bytesPerTimeSlice) return { page, next: numberIn(position) }
      bytes += value.length
      const picked = pick(value, position)
      if (picked !== null) page.push(picked)
    }
    return { page, next: null }
  }

  private changeIn(range: KeyRange, { key, kv }: ChangeRecord, position: Buffer): KeyChange | null {
    if (!contains(range, key)) return null
    const former = this.newest(key, before(position))
    const prevKv = former !== null && isThere(former) ? this.versionIn(former) : null
    if (kv !== null) return { _tag: 'Put', revision: kv.modRevision, key, kv, prevKv }
    return prevKv && deleteAt(revisionIn(position), prevKv)
  }

  private writesAt(r: Revision): Writes {
    const { page, next } = this.pageAt(r, 0, lendRecord)
    if (next === null) return { count: page.length, pages: [page] }
    const [last] = this.database.changes.getKeys({ start: positionOf(r, lastChange), reverse: true, limit: 1 })
    // It is checked by a search for it.
    this.pageAt(r, numberIn(last!), lendRecord)
    return { count: numberIn(last!) + 1, pages: this.recordsAt(r, lendRecord) }
  }

  private sumsBefore(r: Revision): Sums | null {
    for (const { value } of changesFrom(this.database, positionOf(r, 0))) return readSums(value)
    return null
  }
}

type Picker<T> = (row: Buffer, position: Buffer) => T | null

/** The position before another one, whether there is a change or not. */
export const before = (position: Buffer): Buffer => {
  const former = Buffer.from(position)
  let i = former.length - 1
  while (former[i] === 0) former[i--] = 0xff
  former[i]! -= 1
  return former
}

/** The keys of a revision. */
class KeysAt extends TimeSlicedMap<Key, KeyValue> {
  private readonly groups = new LongKeyGroups()

  constructor(
    private readonly versions: DiskVersions,
    private readonly at: Revision,
    private readonly sizeNow: () => number,
  ) {
    super()
  }

  get size(): number {
    return this.sizeNow()
  }

  get(key: Key): KeyValue | undefined {
    return this.versions.reportingFailure(() => this.versions.get(key, this.at))
  }

  walk(low: Key, high: Key, visit: Visit<Key, KeyValue>, rest: Rest<Key>): number {
    return this.versions.reportingFailure(() => this.versions.walk(low, high, this.at, this.groups, visit, rest))
  }

  *counting(low: Key, high: Key): TimeSliced<number> {
    if (isLongKey(low) || isLongKey(high)) {
      let count = 0
      yield* scanning<Key, KeyValue>(this, { start: low, end: high }, () => ++count > 0)
      return count
    }
    const steps = this.versions.counting(low, high, this.at)
    for (;;) {
      const step = this.versions.reportingFailure(() => steps.next())
      if (step.done === true) return step.value
      yield
    }
  }
}
