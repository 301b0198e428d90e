import { expect, it } from '@jest/globals'
import { hasSameRights } from '../../../../streams/products/store/serve/views/sameRights.js'

class Rights {
  readonly #level: number
  constructor(level: number) {
    this.#level = level
  }
  get level() {
    return this.#level
  }
}
const secret = Symbol()
const instant = (ms: number) => Temporal.Instant.fromEpochMilliseconds(ms)
const userWith = (rights: unknown, expiresAt: unknown = 0) => ({ id: 'ann', rights, expiresAt }) as never

it.each<[string, (level: number) => unknown]>([
  ['a private field', (level) => new Rights(level)],
  ['a private field in a set', (level) => new Set([new Rights(level)])],
  ['headers', (level) => new Headers({ level: `${level}` })],
  ['the parameters of a URL', (level) => new URLSearchParams({ level: `${level}` })],
  ['an Instant under a symbol', (level) => ({ [secret]: instant(level) })],
  ['a field that is not enumerable', (level) => Object.defineProperty({}, 'level', { value: level })],
  ['an inherited field', (level) => Object.create({ level }) as object],
  ['a list', (level) => [level]],
])('two users share no view if they differ in %s', (_, rightsOf) => {
  expect(hasSameRights(userWith(rightsOf(1)), userWith(rightsOf(2)))).toBe(false)
})

it('two users with equal data share a view, whenever their tokens end', () => {
  const rights = () => ({ teams: ['a'], since: new Date(1), roles: new Map([['a', new Set([1])]]), key: Buffer.of(1) })
  expect(hasSameRights(userWith(rights(), instant(1)), userWith(rights(), instant(2)))).toBe(true)
})
