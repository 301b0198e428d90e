import * as t from 'io-ts'
import { map, type Observable } from 'rxjs'
import { check, text } from '../../../../src/options/checks.js'
import type { PeerEnd } from '../requestResponse.js'
import { GroupEnd } from '../service/groupEnd.js'
import type { Reply } from '../service/messages.js'
import { type ClerkOptions, clerkOptions, Session } from '../service/session.js'
import type { KvRequest } from './state.js'

/**
 * A client of the lab's key/value service. Each call begins when it is subscribed to, asks until a server answers, and
 * emits once. A clerk does one thing at a time: a second call meanwhile fails with an `Error`.
 */
export interface Clerk {
  /** The value of the key; an empty text if there is none. */
  get(key: string): Observable<string>
  /** Replaces the value. Emits an empty text when it is done. */
  put(key: string, value: string): Observable<string>
  /** Adds to the end of the value, exactly once. Emits an empty text when it is done. */
  append(key: string, value: string): Observable<string>
}

/** A clerk with a session of its own, that asks by `ask`. */
export const clerkOf = (random: () => number, ask: (request: KvRequest) => Observable<Reply<string>>): Clerk => {
  const session = new Session(random)
  const call = (op: KvRequest['op'], key: string, value: string): Observable<string> => {
    // No server answers another request, and the clerk would ask for ever.
    check({ key, value }, { key: text, value: text })
    return session.call((stamp) => ask({ op, key, value, ...stamp }).pipe(map((reply) => reply.value ?? '')))
  }
  return {
    get: (key) => call('Get', key, ''),
    put: (key, value) => call('Put', key, value),
    append: (key, value) => call('Append', key, value),
  }
}

/**
 * Makes a clerk that asks `servers`. Throws `InvalidOption`.
 *
 * @example
 * const ends = labNetwork({ servers: 4, scheduler, random }).ends(3) // three servers, and the clerk at address 3
 * const clerk = makeClerk(ends.slice(0, 3), { scheduler, random })
 * clerk.append('log', 'a').subscribe(() => console.log('done'))
 */
export const makeClerk = (servers: ReadonlyArray<PeerEnd>, options: ClerkOptions = {}): Clerk => {
  const { scheduler, random } = clerkOptions(options)
  const group = new GroupEnd(servers, t.string, scheduler)
  return clerkOf(random, (request) => group.ask(request))
}
