import type { KvCommand, KvRequest, Range, TxnOp } from './command.js'
import type { Compare } from './compare.js'
import type { LeaseId } from './ids.js'
import { contains, type KeyRange, single, withPrefix } from '../service/key.js'
import { isDivided, type Part, root, type Shard } from './part.js'
import type { KvResult } from './result.js'

/** The parts of a range that other groups hold, as far as this store knows. */
export const partsIn = ({ given }: Shard, range: KeyRange): ReadonlyArray<Part> =>
  given.filter(({ prefix }) => overlaps(range, withPrefix(prefix)))

/**
 * Why a store does not execute a command: other groups hold its keys, or some of them. Null if it does. A range is
 * read as far as it is here. The root alone changes users and roles, and they count in all groups.
 */
export const elsewhere = (
  own: Shard,
  { command, anyKey }: Pick<KvRequest, 'command'> & { readonly anyKey?: true | undefined },
): Extract<KvResult, { _tag: 'WrongShard' | 'CrossShard' }> | null => {
  if (!isDivided(own)) return null
  if (command._tag === 'ChangeAuth') return own.prefix === '' ? null : { _tag: 'WrongShard', ...root }
  const shard = anyKey === true ? { ...own, prefix: root.prefix } : own
  const ranges = rangesOf(command)
  const parts = ranges.map((range) => partOf(shard, range))
  const first = parts[0] ?? null
  const isApart = (part: Part | null): boolean => part?.group !== first?.group
  if (first !== null && !parts.some(isApart)) return { _tag: 'WrongShard', ...first }
  if (command._tag === 'Range') return null
  const at = ranges.findIndex((range, i) => isApart(parts[i]!) || (parts[i] === null && !isWhole(shard, range)))
  if (at < 0) return null
  const away = parts[at] === null ? partsIn(shard, ranges[at]!)[0]?.prefix : undefined
  return { _tag: 'CrossShard', keys: [ranges[0]!.start, away ?? ranges[at]!.start] }
}

/** The other group that holds all of a range; null if some of it may be here. */
export const partOf = ({ prefix, given }: Shard, range: KeyRange): Part | null =>
  overlaps(range, withPrefix(prefix)) ? (given.find((part) => isWithin(range, withPrefix(part.prefix))) ?? null) : root

export const isWhole = (shard: Shard, range: KeyRange): boolean =>
  isWithin(range, withPrefix(shard.prefix)) && partsIn(shard, range).length === 0

export const isWithin = (inner: KeyRange, { start, end }: KeyRange): boolean =>
  inner.start >= start && (end === null || (inner.end !== null && inner.end <= end))

const overlaps = (a: KeyRange, b: KeyRange): boolean => contains(a, b.start) || contains(b, a.start)

/** The leases that a command gives to keys. */
export const leasesIn = (command: KvCommand): ReadonlyArray<LeaseId> => {
  if (command._tag === 'Txn') return [...command.success, ...command.failure].flatMap(leasesIn)
  return command._tag === 'Put' && command.lease !== undefined ? [command.lease] : []
}

/** The keys that a command reads or changes. */
export const rangesOf = (command: KvCommand | Pick<Range, '_tag' | 'range'>): ReadonlyArray<KeyRange> => {
  switch (command._tag) {
    case 'Get':
    case 'Put':
    case 'Append':
    case 'CompareAndSet':
      return [single(command.key)]
    case 'Range':
    case 'Delete':
      return [command.range]
    case 'Txn': {
      const { compares, success, failure } = command
      return [...compares.map(({ range }: Compare) => range), ...[...success, ...failure].flatMap((op: TxnOp) => rangesOf(op))]
    }
    default:
      return []
  }
}
