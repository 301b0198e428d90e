import { key, keyOfBytes, type KeyValue, revision as asRevision, withPrefix } from '../../src/products/kv/index.js'
import type { Client, KvReadOptions, RangeOptions } from '../../streams/kv.js'
import { revisionOfPages } from '../../streams/products/kv/client/asking.js'
import { rangeCommand } from '../../streams/products/kv/rangeOptions.js'
import { execute } from './execute.js'

export interface Listing {
  readonly prefix: string
  /** The revision of the answer; null: the present one when the first page is read. */
  readonly revision: number | null
  /** The most keys in all. */
  readonly limit: number
  /** Which keys, and in which order. */
  readonly select?: Omit<RangeOptions, 'revision' | 'limit' | 'countOnly'>
  /** How new the answer must be. Default `linearizable`. */
  readonly consistency?: Required<KvReadOptions>['consistency']
}

export interface ListedPage {
  readonly revision: number
  readonly kvs: ReadonlyArray<KeyValue>
  /** True if there are more keys. */
  readonly more: boolean
}

/** The size of a page. The server may give less. */
const maxPage = 5_000

/**
 * The keys with a prefix, all at one revision if they are in one shard. It asks for the next page when the reader is
 * done with the last. In another order than that of the keys there is only one page.
 */
export async function* pagesOf(
  client: Client,
  { prefix, revision, limit, select = {}, consistency = 'linearizable' }: Listing,
): AsyncGenerator<ListedPage, void, undefined> {
  let range = withPrefix(keyOfBytes(Buffer.from(prefix)))
  const inOrder = (select.sortBy ?? 'key') === 'key' && select.descending !== true
  let at = revision === null ? null : asRevision(revision)
  let first: number | undefined
  for (let left = limit; ;) {
    const most = inOrder ? Math.min(left, maxPage) : left
    const command = rangeCommand(range, { ...select, ...(most < Infinity && { limit: most }), ...(at !== null && { revision: at }) })
    const page = await execute(client, command, 'Ranged', { consistency })
    const { kvs, more } = page
    if (first === undefined) at ??= revisionOfPages(page)
    first ??= at ?? page.revision
    left -= kvs.length
    yield { revision: first, kvs, more }
    const last = kvs.at(-1)
    if (!more || left === 0 || last === undefined || !inOrder) return
    range = { ...range, start: key(`${last.key}\0`) }
  }
}
