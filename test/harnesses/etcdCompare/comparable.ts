import type { Header } from '../../../streams/products/kv/etcd/messages/kv.js'

/** How long a comparison may take, in seconds. A lease has so much less time left than it was granted, or nothing. */
const longestRun = 20_000

/**
 * A message as plain text, without what must differ between two clusters: their ids, the terms, and how much time a
 * lease has left. Where etcd answers in no order, the answers are in order here.
 */
export const comparable = (message: unknown): string => JSON.stringify(message, readable, 1).replace(/\n\s*/g, ' ')

/** A request for people: without the fields that say nothing. */
export const printed = (request: unknown): string =>
  comparable(request)
    .replace(/"\w+": (0|false|""|"0"|\[\]),? /gu, '')
    .replace(/,( [}\]])/gu, '$1')

/** For `JSON.stringify`. */
function readable(this: unknown, name: string): unknown {
  // Not the second argument: a `Buffer` has become something else there.
  const value = (this as Readonly<Record<string, unknown>>)[name]
  if (value instanceof Uint8Array) return Buffer.from(value).toString('latin1')
  if (typeof value === 'bigint') return `${value}`
  if (name === 'header' && value !== undefined) {
    const { clusterId, memberId, revision, raftTerm } = value as Header
    return { revision, isWhole: clusterId !== 0n && memberId !== 0n && raftTerm !== 0 }
  }
  // The keys and the list of leases come from a map.
  if ((name === 'keys' || name === 'leases') && Array.isArray(value)) return value.map((one) => comparable(one)).sort()
  if (name === 'ttl') {
    const { grantedTtl } = this as { readonly grantedTtl?: number }
    if (grantedTtl !== undefined && grantedTtl > 0 && Number(value) <= grantedTtl && Number(value) > grantedTtl - longestRun) return 'left'
  }
  return value
}
