import { either } from 'fp-ts'
import * as t from 'io-ts'

/** The refusals that say who may ask. Another server would refuse the client too. */
const denials = { Unauthenticated: null, Forbidden: null, NoCertificate: null } as const

/** A refusal, which has the same shape in every answer. */
export const Problem = t.type({ error: t.type({ tag: t.string, message: t.string }) })
export type Problem = t.TypeOf<typeof Problem>

const Denied = t.type({ error: t.type({ tag: t.keyof(denials), message: t.string }) })

/** Longer than any refusal. */
const maxDenialLength = 64 << 10

/** The sentence in an answer that refuses this client because of who it is; null for any other answer. */
export const denialIn = (status: number | undefined, body: string): string | null => {
  if ((status !== 401 && status !== 403) || body.length > maxDenialLength) return null
  const json = either.tryCatch(
    () => JSON.parse(body) as unknown,
    () => null,
  )
  const denied = either.chainW((value: unknown) => Denied.decode(value))(json)
  return either.isRight(denied) ? denied.right.error.message : null
}
