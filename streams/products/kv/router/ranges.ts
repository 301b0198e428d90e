import { defer, EMPTY, from, map, mergeMap, type Observable, of, reduce, tap } from 'rxjs'
import type { Range } from '../../../../src/products/kv/command.js'
import { type KeyRange, withPrefix } from '../../../../src/products/service/key.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import { byString } from '../../../../src/products/service/order.js'
import type { Part } from '../../../../src/products/kv/part.js'
import { isAnswer, type KvAnswer } from '../../../../src/products/kv/result.js'
import { sorted } from '../../../../src/products/kv/selection.js'
import { bounds } from '../rangeOptions.js'
import { type Groups, Refused } from './groups.js'

export type Ranged = Extract<KvAnswer, { readonly _tag: 'Ranged' }>

type Readable = Pick<Groups, 'parts' | 'read'>

/** The most parts of one group that are read at a time. */
const maxReading = 8
/** The most bytes of keys and values in a merged page: the default for the page of one group. */
const maxBytes = 16 << 20

/**
 * Reads a range in all groups that have keys of it. A merged page names those `parts`, and is no snapshot: each group
 * answers at a revision of its own, and `revision` is that of the outermost one. Fails with `Refused`.
 */
export const readRange = (groups: Readable, query: Range): Observable<Ranged> =>
  readAtHolder(groups, query).pipe(
    mergeMap(({ page }) => {
      const { parts } = page
      if (parts === undefined) return of(page)
      if (namesRevision(query)) throw new Refused({ _tag: 'CrossShard', keys: [query.range.start, parts[0]!.prefix] })
      if (!query.keysOnly || query.select?.sortBy !== 'value') return withParts(groups, query, page, parts)
      // Only the values say how to merge these pages.
      return readRange(groups, { ...query, keysOnly: false }).pipe(map((all) => ({ ...all, kvs: all.kvs.map(withoutValue) })))
    }),
  )

/** A revision belongs to one group. In any other one it would select keys by chance. */
const namesRevision = ({ revision, select }: Range): boolean =>
  revision !== null || (select !== undefined && bounds.some((bound) => select[bound] !== null))

/** The page of the innermost group that has all of a range, but for the parts that it names. */
export const readAtHolder = (groups: Readable, query: Range): Observable<{ readonly group: number; readonly page: Ranged }> => {
  const group = groups.parts.groupOf(query)
  return groups.read(group, query).pipe(
    mergeMap((result) => {
      if (groups.parts.next(group, query, result) !== null) return readAtHolder(groups, query)
      if (!isAnswer(result)) throw new Refused(result)
      if (result._tag !== 'Ranged') throw new TypeError(`A range was answered with ${result._tag}.`)
      if (result.parts !== undefined) groups.parts.learn(result.parts)
      return of({ group, page: result })
    }),
  )
}

const withParts = (groups: Readable, query: Range, first: Ranged, parts: ReadonlyArray<Part>): Observable<Ranged> => {
  const { sortBy = 'key', descending = false } = query.select ?? {}
  let page = first
  const isBeyondPage = ({ prefix }: Part): boolean =>
    page.more && !query.count && sortBy === 'key' && !descending && (page.kvs.at(-1)?.key ?? '') < prefix
  const read = (part: Part): Observable<Ranged> =>
    isBeyondPage(part) ? EMPTY : readRange(groups, { ...query, range: common(query.range, withPrefix(part.prefix)) })
  return from([...parts].sort((a, b) => byString(a.prefix, b.prefix))).pipe(
    mergeMap((part) => defer(() => read(part)).pipe(tap((other) => (page = merged(query, page, other)))), maxReading),
    reduce(() => page, first),
  )
}

/** Two pages as one. If either has more keys, only those up to its last one are sure to be complete. */
const merged = ({ limit, select }: Range, a: Ranged, b: Ranged): Ranged => {
  const byKey = sorted([...a.kvs, ...b.kvs], { sortBy: 'key', descending: false })
  const all = select === undefined ? byKey : sorted(byKey, select)
  const ends = [a, b].flatMap(({ more, kvs }) => (more ? [all.indexOf(kvs.at(-1)!) + 1] : []))
  let bytes = 0
  const tooMany = all.findIndex(({ key, value }, i) => (bytes += key.length + value.length) > maxBytes && i > 0)
  const sure = Math.min(tooMany < 0 ? all.length : tooMany, limit ?? Infinity, ...ends)
  return {
    ...a,
    kvs: all.slice(0, sure),
    more: ends.length > 0 || sure < all.length,
    count: a.count === null ? null : a.count + (b.count ?? 0),
  }
}

const withoutValue = (kv: KeyValue): KeyValue => ({ ...kv, value: new Uint8Array(0) })

const common = (a: KeyRange, b: KeyRange): KeyRange => ({
  start: a.start > b.start ? a.start : b.start,
  end: a.end === null || (b.end !== null && b.end < a.end) ? b.end : a.end,
})
