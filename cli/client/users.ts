import type * as t from 'io-ts'
import { text } from 'node:stream/consumers'
import { AuthChanged, type Permission } from '../../streams/products/kv/json/userAnswers.js'
import type { CommandCall } from '../command.js'
import { done, type Json, type CliOutcome } from '../outcome.js'
import { asking, failed } from './asking.js'
import { decoded } from './memberLines.js'
import { printable } from '../../streams/base/text/printable.js'

/* The users and roles in the store, as servers report them (docs/kv/http.md). */

const askMs = 10_000

/** Reads one of these lists. `textOf` says what is printed. */
export const readAuth = <A extends { readonly [name: string]: Json }>(
  { settings }: CommandCall,
  path: string,
  codec: t.Type<A, unknown>,
  textOf: (answer: A) => string,
): Promise<CliOutcome> => {
  const question = { method: 'GET', path, headers: {}, body: new Uint8Array(0), shownBy: null }
  return asking(settings, question, settings.timeoutMs ?? askMs, async (body) => {
    const answer = decoded(codec, await text(body))
    return answer === null ? failed(null, null) : done(answer, textOf(answer))
  })
}

/** Changes users and roles. `message` is printed when it is done. */
export const changeAuth = ({ settings }: CommandCall, change: object, message: string): Promise<CliOutcome> => {
  const shownBy = 'rxraft user list'
  const headers = { 'content-type': 'application/json' }
  const question = { method: 'POST', path: '/v1/auth', headers, body: Buffer.from(JSON.stringify(change)), shownBy }
  return asking(settings, question, settings.timeoutMs ?? askMs, async (body) => {
    const changed = decoded(AuthChanged, await text(body))
    return changed === null ? failed(shownBy, null) : done(changed, `${printable(message)}\n`)
  })
}

export const permissionText = ({ may, key, prefix, start = '', end }: t.TypeOf<typeof Permission>): string => {
  if (key !== undefined) return `${may}\t${printable(key)}`
  return prefix === undefined ? `${may}\t${printable(start)} to ${printable(end ?? 'the end')}` : `${may}\t${printable(prefix)}*`
}
