import { pause } from './follow.js'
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
}

export const pageSize = 20

/** Where a page begins. */
export interface Cursor {
  readonly prefix: string
  readonly start?: string
}

/** The address of a page of keys. */
export const addressOf = ({ prefix, start }: Cursor): string => {
  const asked = { prefix, start, limit: pageSize }
  const given = Object.entries(asked).filter(([, value]) => value !== undefined)
  return `v1/kv?${given.map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`).join('&')}`
}

/** The cursor after this page. Null if it is the last one, or if its last key cannot stand in an address. */
export const cursorAfter = ({ prefix }: Cursor, { kvs, more }: Page): Cursor | null => {
  const last = kvs.at(-1)?.key
  return more && last !== undefined ? { prefix, start: `${last}\0` } : null
}

const againMs = 1_000
/** A server that is cut off closes no connection. */
const timeoutMs = 30_000

/** A page of keys, or a sentence that says why there is none. */
const readKeys = async (cursor: Cursor, authorization: HeadersInit, leaving: AbortSignal): Promise<Page | string> => {
  try {
    const signal = AbortSignal.any([leaving, AbortSignal.timeout(timeoutMs)])
    const response = await fetch(addressOf(cursor), { headers: authorization, cache: 'no-store', signal })
    return response.ok ? ((await response.json()) as Page) : await messageOf(response)
  } catch {
    return 'The server does not answer.'
  }
}

interface Following {
  readonly authorization: HeadersInit
  /** A number that changes whenever a key may have changed. */
  readonly version: () => number
  readonly signal: AbortSignal
}

/**
 * Reads a page of keys again after each change and each failure, until `signal` is aborted. It pauses a second after
 * each read, so a busy or slow cluster gets no pile of them.
 */
export const followKeys = async (
  cursor: Cursor,
  { authorization, version, signal }: Following,
  emit: (page: Page | string) => void,
): Promise<void> => {
  let shown: number | null = null
  while (!signal.aborted) {
    const wanted = version()
    if (wanted !== shown) {
      const page = await readKeys(cursor, authorization, signal)
      shown = typeof page === 'string' ? null : wanted
      if (!signal.aborted) emit(page)
    }
    await pause(againMs)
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
