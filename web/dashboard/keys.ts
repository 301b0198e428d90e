import { messageOf } from './message.js'

/** A key and its value, as `GET /v1/kv` gives them. A key that is not UTF-8 is `keyBase64`. */
export interface Item {
  readonly key?: string
  readonly keyBase64?: string
  readonly value: string
  readonly modRevision: number
}

export interface Page {
  readonly revision: number
  readonly kvs: ReadonlyArray<Item>
  readonly more: boolean
  /** Set if it has the keys of several shards, which have no revision in common. */
  readonly parts?: unknown
}

export const pageSize = 20

/** Where a page begins. All pages after the first show the same revision as it, within one shard. */
export interface Cursor {
  readonly prefix: string
  readonly start?: string
  readonly revision?: number
}

/** The address of a page of keys. */
export const addressOf = ({ prefix, start, revision }: Cursor): string => {
  const asked = { prefix, start, revision, limit: pageSize }
  const given = Object.entries(asked).filter(([, value]) => value !== undefined)
  return `v1/kv?${given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&')}`
}

/** The cursor after this page. Null if it is the last one, or if its last key cannot stand in an address. */
export const cursorAfter = ({ prefix, start, revision: first }: Cursor, { kvs, more, revision, parts }: Page): Cursor | null => {
  const at = start === undefined && parts === undefined ? revision : first
  const last = kvs.at(-1)?.key
  return more && last !== undefined ? { prefix, start: `${last}\0`, ...(at !== undefined && { revision: at }) } : null
}

/** A page of keys, or a sentence that says why there is none. */
export const readKeys = async (cursor: Cursor, authorization: HeadersInit): Promise<Page | string> => {
  try {
    const response = await fetch(addressOf(cursor), { headers: authorization, cache: 'no-store' })
    return response.ok ? ((await response.json()) as Page) : await messageOf(response)
  } catch {
    return 'The server does not answer.'
  }
}

export const hexOf = (base64: string): string =>
  [...Uint8Array.fromBase64(base64)].map((byte) => byte.toString(16).padStart(2, '0')).join(' ')

/** The text in these bytes; null if they are not UTF-8. The last character may be cut off. */
export const textOf = (base64: string, isCut = false): string | null => {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(Uint8Array.fromBase64(base64), { stream: isCut })
  } catch {
    return null
  }
}
