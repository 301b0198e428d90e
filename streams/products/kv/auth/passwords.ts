import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { map, Observable, type Subscriber } from 'rxjs'

/*
 * Passwords as the store keeps them: a byte for the format, 16 random bytes, and 32 bytes of scrypt with the parameters
 * of Node. Node computes it in a thread of its own, which takes some 50 ms.
 */

const format = 1
const saltBytes = 16
const hashBytes = 32

/** The most passwords that wait for their turn. */
const maxWaiting = 100

/** One password after another, because the threads of Node also write to the disk. */
const waiting: (() => void)[] = []

const hashing = (password: string, salt: Uint8Array, subscriber: Subscriber<Uint8Array>) => (): void =>
  scrypt(password, salt, hashBytes, (error, hash) => {
    waiting.shift()
    waiting[0]?.()
    if (error !== null) return subscriber.error(error)
    subscriber.next(Buffer.concat([Uint8Array.of(format), salt, hash]))
    subscriber.complete()
  })

/** Emits null if too many others wait. */
const derived = (password: string, salt: Uint8Array): Observable<Uint8Array | null> =>
  new Observable((subscriber) => {
    if (waiting.length >= maxWaiting) {
      subscriber.next(null)
      return subscriber.complete()
    }
    const hash = hashing(password, salt, subscriber)
    if (waiting.push(hash) === 1) hash()
  })

/** Emits the hash of a password, with a salt of its own; null if too many others wait. */
export const hashOf = (password: string): Observable<Uint8Array | null> => derived(password, randomBytes(saltBytes))

/** Emits true if `hash` is that of the password; null if too many others wait. */
export const fits = (password: string, hash: Uint8Array): Observable<boolean | null> =>
  derived(password, hash.subarray(1, 1 + saltBytes)).pipe(map((its) => its && its.length === hash.length && timingSafeEqual(its, hash)))
