import { describe, expect, it } from '@jest/globals'
import { search, searching } from '../../../streams/testing/search.js'

describe('small bounds are exhausted', () => {
  it.each([
    { bounds: { servers: 1, terms: 2, entries: 1 }, states: 96, depth: 8 },
    { bounds: { servers: 2, terms: 1, entries: 1, messages: 3, duplicates: 0 }, states: 448, depth: 19 },
    { bounds: { servers: 2, terms: 2, entries: 0, messages: 3, heartbeats: 1 }, states: 10_934, depth: 25 },
    { bounds: { servers: 3, terms: 1, entries: 0 }, states: 2_427, depth: 18 },
    { bounds: { servers: 3, terms: 1, entries: 0, changes: 1, messages: 3, crashes: 0, duplicates: 0 }, states: 5_124, depth: 21 },
  ] as const)('$bounds: $states states, $depth moves deep', ({ bounds, states, depth }) => {
    expect(search(bounds)).toMatchObject({ exhausted: true, frontier: 0, counterexample: null, states, depth })
  })

  it('with a vote before each election (thesis §9.6)', () => {
    const bounds = { servers: 3, terms: 1, entries: 0, messages: 3, crashes: 0, duplicates: 0 }
    expect(search({ ...bounds, settings: { preVote: true } })).toMatchObject({ exhausted: true, counterexample: null, states: 1_570 })
  })

  it('a search that reaches its bound of states says so', () => {
    expect(search({ states: 100 })).toMatchObject({ exhausted: false, counterexample: null })
  })

  it('a search with regular progress can be stopped', () => {
    const { value, done } = searching({ servers: 3 }).next()
    expect({ value, done }).toEqual({ value: { states: 2, moves: 3, depth: 1, frontier: 1 }, done: false })
  })

  it.each([{ servers: 0 }, { servers: 6 }, { crashes: -1 }, { messages: 0.5 }, { entries: 128 }])('an invalid bound: %j', (bounds) => {
    expect(() => search(bounds)).toThrow(/^the bound \w+ is .*: it must be a whole number from/)
  })
})
