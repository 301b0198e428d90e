import { isDraft } from 'immer'
import { currentOf } from '../values/current.js'
import { unlessThrown } from '../thrown.js'

/** An error may refer to anything, such as a request with its socket. So the search for drafts has a limit. */
const maxVisits = 10_000

/**
 * Keeps a reducer's error readable after immer has revoked the draft. The error's fields may hold parts of the draft,
 * and its message may be a getter that reads them, as in zod 3. Call it while the draft lives.
 */
export const lastingError = (thrown: unknown): unknown =>
  unlessThrown(() => {
    if (typeof thrown !== 'object' || thrown === null) return thrown
    if (isDraft(thrown)) return currentOf(thrown)
    unlessThrown(() => replaceDrafts(thrown))
    return withFixedMessage(thrown)
  }) ?? thrown

const replaceDrafts = (error: object): void => {
  const found = new Set([error])
  let visits = 0
  for (const holder of found)
    for (const key of Object.getOwnPropertyNames(holder)) {
      if (++visits > maxVisits) return
      const part: unknown = Reflect.getOwnPropertyDescriptor(holder, key)?.value
      if (typeof part !== 'object' || part === null || ArrayBuffer.isView(part)) continue
      if (isDraft(part)) Reflect.set(holder, key, currentOf(part))
      else found.add(part)
    }
}

/** A frozen error cannot take its message, so it becomes the cause of a plain one. */
const withFixedMessage = (error: Partial<Error>): object => {
  const { message } = error
  if (typeof message !== 'string' || Reflect.getOwnPropertyDescriptor(error, 'message')?.value === message) return error
  if (Reflect.defineProperty(error, 'message', { value: message, writable: true, configurable: true })) return error
  return Object.assign(new Error(message, { cause: error }), { name: error.name ?? 'Error' })
}
