import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import * as t from 'io-ts'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { explain } from '../../src/options/explain.js'
import { record } from '../../src/options/checks.js'
import { outcomeOf } from './table.js'
import { webSocketUrl } from '../../streams/base/net/webSocketUrl.js'

const why = (type: t.Mixed, value: unknown): string => either.fold(explain, () => 'nothing is wrong')(type.decode(value))

describe('a value of the wrong type', () => {
  const User = t.type({ name: t.string, born: t.type({ year: t.number }) }, 'User')

  it.each<readonly [unknown, string]>([
    [7, 'User is 7, not User'],
    [{ name: 'ada', born: 7 }, 'born is 7, not { year: number }'],
    [{ name: 'ada', born: { year: '1815' } }, 'born/year is a string of 4 characters, not number'],
    [{ name: [1, 2], born: { year: 1815 } }, 'name is a list of 2, not string'],
    [{ name: {}, born: { year: 1815 } }, 'name is an object, not string'],
    [{ name: null, born: { year: 1815 } }, 'name is null, not string'],
    [{ name: 10n ** 60n, born: { year: 1815 } }, `name is 1${'0'.repeat(39)}, not string`],
    [{ name: () => 'secret', born: { year: 1815 } }, 'name is a function, not string'],
    [{ name: Symbol('secret'), born: { year: 1815 } }, 'name is a symbol, not string'],
  ])('%p is described by its first error, without its contents', (value, sentence) => {
    expect(why(User, value)).toBe(sentence)
  })

  it('has the name of its type where that is one of several', () => {
    expect(why(t.type({ who: t.union([User, t.null]) }), { who: { name: 1, born: 2 } })).toBe('who/User/name is 1, not string')
  })

  it('has the name of its field, also if that begins with a digit', () => {
    expect(why(t.type({ '1st': t.string }), { '1st': 1 })).toBe('1st is 1, not string')
  })

  it('is described by the words of the type, where it has some', () => {
    const Even = new t.Type<number>('Even', t.number.is, (value, context) => t.failure(value, context, 'it is odd'), t.identity)
    expect([why(Even, 1), why(t.type({ pair: Even }), { pair: 1 })]).toEqual(['Even: it is odd', 'pair: it is odd'])
  })
})

describe('an option', () => {
  it.each<readonly [unknown, string]>([
    [null, 'null'],
    [[], 'an array'],
    ['x', '"x"'],
    [undefined, 'undefined'],
  ])('that is %p is called so', (value, name) => {
    expect(() => record('peers', value)).toThrow(new InvalidOption('peers', `must be an object, not ${name}`))
  })

  it('that is the address of a WebSocket is one, without a fragment', () => {
    const isTaken = (address: string): boolean => outcomeOf(() => webSocketUrl('url', address)) === 'works'
    expect(['ws://example.org/raft?x=1', 'wss://example.org'].filter(isTaken)).toHaveLength(2)
    expect(['http://example.org', 'http://example.org/ws://other', 'ws://example.org/#part', 'ws://'].filter(isTaken)).toEqual([])
  })
})
