import { describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { fromJson, jsonPieces, toJson, toJsonChunks } from '../../../../src/values/json.js'
import { InvalidCommand, newestRules, RootReducer, validatePageCommand } from '../../../../src/products/store/reduce/rootReducer.js'
import { applyPatches } from '../../../../src/values/applyPatches.js'
import { reducer } from '../../../../src/products/store/reduce/reducer.js'
import { slice } from '../../../../streams/products/store/define/slice.js'
import { counter, todos } from '../cluster.js'
import { withPatches } from './patches.js'

const anything = slice({
  name: 'any',
  initial: { kept: null as unknown },
  reducers: {
    kept: reducer(t.unknown, (draft: { kept: unknown }, kept) => {
      draft.kept = kept
    }),
    cloned: reducer(t.null, (draft: { kept: unknown }) => structuredClone(draft)),
    spoilt: reducer(t.string, (draft: { kept: unknown }, how) => {
      draft.kept = how === 'date' ? new Date(0) : [undefined]
    }),
  },
})
const rootReducer = new RootReducer({ todos, counter, any: anything })
const { initial } = rootReducer

const problemOf = (...args: Parameters<typeof validatePageCommand>) => {
  const logged = validatePageCommand(...args)
  return logged._tag === 'Left' ? logged.left : null
}

describe('a payload', () => {
  const itself: unknown[] = []
  itself.push(itself)
  it.each([
    [new Date(0), 'payload is an object of the class Date'],
    [{ a: [1, NaN] }, 'payload.a[1] is NaN'],
    [new Map(), 'payload is an object of the class Map'],
    [() => 1, 'payload is a function'],
    [1n, 'payload is a bigint'],
    [Array(2), 'payload[0] is undefined'],
    [{ [Symbol.iterator]: 1 }, 'payload is an object with a symbol as a key'],
    [JSON.parse('{ "__proto__": 1 }'), 'payload is an object with the key __proto__'],
    [itself, `payload${'[0]'.repeat(100)} is nested deeper than 100 levels, or contains itself`],
  ])('that JSON would change is refused: %#', (payload, sentence) => {
    expect(() => rootReducer.validate(anything.kept(payload))).toThrow(
      new InvalidCommand('any/kept', `${sentence}: only JSON values and Uint8Arrays can be replicated`),
    )
  })

  it('is checked with its codec, and its command must be known', () => {
    expect(() => rootReducer.validate({ type: 'todos/added', payload: { id: 7, text: '' } })).toThrow('todos/added: id is 7, not string')
    for (const type of ['todos/gone', 'gone/added', 'todos', 'todos/toString', ''])
      expect(() => rootReducer.validate({ type })).toThrow('no slice of this store has such a reducer')
  })

  it('from elsewhere is judged in the form that the log has, and by the version in force', () => {
    const later = slice({ name: 'later', initial: 0, reducers: { added: reducer(t.number, (sum: number, n) => sum + n, { since: 2 }) } })
    const judging = new RootReducer({ later })
    expect([1, 2, 3].map((version) => problemOf(judging, later.added(1), version))).toEqual([
      'later/added: it came with version 2, and version 1 is in force',
      null,
      null,
    ])
    expect(problemOf(judging, { type: 'later/gone' }, 2)).toBe('later/gone: no slice of this store has such a reducer')
    expect(problemOf(judging, { type: 'later/added', payload: Infinity }, 2)).toContain('later/added: payload is Infinity')
    expect(problemOf(judging, { type: 'later/added', payload: 'x' }, 2)).toContain('not number')
    expect(problemOf(judging, { type: 'later/added' }, 2)).toContain('not number')
  })

  it.each([
    { a: [1, 'ü', null, { b: true }] },
    Uint8Array.of(1, 255),
    { $bytes: 'AQ==', $$a: { $b: Uint8Array.of() } },
    Buffer.from('x'),
    [],
  ])('of JSON values and bytes comes back as it was: %#', (payload) => {
    const { sent, command } = rootReducer.validate(anything.kept(payload))
    const copy = Buffer.isBuffer(payload) ? new Uint8Array(payload) : payload
    expect(command).toEqual({ type: 'any/kept', payload: copy })
    expect(sent).toEqual(command)
    expect([...jsonPieces(command, 2)].join('')).toBe(toJson(command))
  })
})

describe('a reducer', () => {
  it('changes its slice alone, and the state is frozen', () => {
    const { state, patches, problem } = withPatches(rootReducer, initial, todos.added({ id: 'a', text: 'b' }))
    expect(state).toEqual({ ...initial, todos: [{ id: 'a', text: 'b', done: false }] })
    expect(state['any']).toBe(initial['any'])
    expect(Object.isFrozen((state['todos'] as unknown[])[0])).toBe(true)
    expect(patches).toEqual([{ op: 'add', path: ['todos', 0], value: { id: 'a', text: 'b', done: false } }])
    expect(problem).toBeNull()
  })

  it.each([
    [anything.spoilt('date'), 'any.kept is an object of the class Date: only JSON values and Uint8Arrays can be replicated'],
    [anything.spoilt('undefined'), 'any.kept[0] is undefined: only JSON values and Uint8Arrays can be replicated'],
    [{ type: 'counter/added', payload: 'x' }, 'number is a string of 1 characters, not number'],
  ])('that fails, or gives what cannot be replicated, leaves the state as it was: %#', (command, problem) => {
    expect(withPatches(rootReducer, initial, command)).toEqual({ state: initial, patches: [], problem })
  })

  it('that clones its draft gets advice, and in a former format the problem that its release gave', () => {
    const problemIn = (logFormat: number) => rootReducer.reduce(initial, anything.cloned(null), 1, { ...newestRules, logFormat }).problem
    expect([4, 3].map(problemIn)).toEqual([expect.stringContaining('with a spread'), expect.stringContaining('could not be cloned')])
  })

  it('has its clocks and randomness in `prepare`, which runs once, where the command is made', () => {
    let id = 0
    const made = slice({
      name: 'made',
      initial: [] as string[],
      reducers: {
        added: reducer(t.string, (draft: string[], text) => void draft.push(text), { prepare: (text: string) => `${text} ${++id}` }),
      },
    })
    const command = made.added('a')
    expect(command).toEqual({ type: 'made/added', payload: 'a 1' })
    new RootReducer({ made }).validate(command)
    expect(id).toBe(1)
  })
})

it('reads a key with an escape as it was written, whatever was parsed before', () => {
  const keys = ['\\', '\n', '\ud800', '"', '$\\', 'ab\\', 'ab"', '$#10']
  for (const key of [...keys, ...keys]) {
    const value = { first: '\\":', [key]: [key] }
    expect(Object.entries(fromJson(toJson(value)) as object)).toEqual(Object.entries(value))
  }
})

it('a slice may be bytes as a whole', () => {
  const picture = slice({
    name: 'picture',
    initial: Uint8Array.of(1) as Uint8Array,
    reducers: {
      drawn: reducer(t.array(t.number), (old: Uint8Array, bytes) => (bytes.length > 0 ? Uint8Array.of(...old, ...bytes) : undefined)),
    },
  })
  const pictures = new RootReducer({ picture })
  const { state, patches, problem } = withPatches(pictures, pictures.initial, picture.drawn([2]))
  expect({ state, problem }).toEqual({ state: { picture: Uint8Array.of(1, 2) }, problem: null })
  expect(applyPatches(pictures.initial, patches)).toEqual(state)
  expect(withPatches(pictures, state, picture.drawn([]))).toEqual({ state, patches: [], problem: null })
})

it('a large value is written in short pieces, and a part at a time', () => {
  const value = { a: [1, { $b: [2, 3] }], c: Uint8Array.of(1) }
  const pieces = [...jsonPieces(value, 2)]
  expect(pieces.join('')).toBe(toJson(value))
  expect(pieces.filter((piece) => piece.length > 1)).toEqual(['{"a":', '{"$$b":[2,3]}', ',"c":', '{"$bytes":"AQ=="}'])
  const long = Array.from({ length: 5 }, () => 'x'.repeat(20_000))
  const writing = toJsonChunks(long, 1)
  expect(writing.next()).toEqual({ done: false, value: undefined })
  const parts = writing.next().value as ReadonlyArray<string>
  expect(parts.map(({ length }) => length)).toEqual([4 * 20_003, 20_004])
  expect(parts.join('')).toBe(toJson(long))
})
