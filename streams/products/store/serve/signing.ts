import { createCipheriv, createHmac, timingSafeEqual } from 'node:crypto'
import type { CursorCipher } from '../../../../src/products/store/query/pageResult.js'

const sign = (key: string, text: string): string => createHmac('sha256', key).update(text).digest('base64url')

/**
 * The proof that a page owns a session. It is void for another user. Every server of the cluster has the key.
 */
export const proofOf = (key: string, session: number, user: string | null = null): string =>
  sign(key, user === null ? `session ${session}` : `session ${session} of ${JSON.stringify(user)}`)

export const isProof = (key: string, session: number, proof: string | null, user: string | null = null): boolean => {
  const expected = Buffer.from(proofOf(key, session, user))
  const shown = Buffer.from(proof ?? '')
  return shown.length === expected.length && timingSafeEqual(shown, expected)
}

/** Names the log of a cluster. One that is made anew has another key, so it has another name. */
export const historyOf = (key: string): string => sign(key, 'history').slice(0, 16)

/**
 * Seals cursors, which show the values of an index. A cursor's signature is the nonce of its encryption. So every
 * server seals it alike, and opens it only in the same scope.
 */
export const createCursorCipher = (key: string): CursorCipher => {
  const mac = (...parts: ReadonlyArray<string>): Buffer => createHmac('sha256', key).update(JSON.stringify(parts)).digest()
  const nonceOf = (scope: string, cursor: string): Buffer => mac('cursor', scope, cursor).subarray(0, nonceBytes)
  const crypt = (nonce: Buffer, bytes: Buffer): Buffer => createCipheriv('aes-256-ctr', mac('cursors'), nonce).update(bytes)
  return {
    seal: (scope, cursor) => {
      const nonce = nonceOf(scope, cursor)
      return Buffer.concat([nonce, crypt(nonce, Buffer.from(cursor, 'utf16le'))]).toString('base64url')
    },
    open: (scope, sealed) => {
      const bytes = Buffer.from(sealed, 'base64url')
      if (bytes.length < nonceBytes) return null
      const nonce = bytes.subarray(0, nonceBytes)
      const cursor = crypt(nonce, bytes.subarray(nonceBytes)).toString('utf16le')
      return timingSafeEqual(nonce, nonceOf(scope, cursor)) ? cursor : null
    },
  }
}

const nonceBytes = 16
