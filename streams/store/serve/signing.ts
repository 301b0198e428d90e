import { createHmac, timingSafeEqual } from 'node:crypto'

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
