import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { InvariantViolation } from '../../../src/raft/error.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Message } from '../../../src/raft/messages.js'
import { figure2Settings } from '../../../src/raft/settings.js'
import { defaultBounds, type SearchBounds } from '../../../streams/testing/search/bounds.js'
import { isInVain } from '../../../streams/testing/search/explore.js'
import { transcribe } from '../../../streams/testing/search/transcribe.js'
import { keyOfMessage } from '../../../streams/testing/search/messages.js'
import { keyOfHost, silencesOf } from '../../../streams/testing/search/host.js'
import { type ExploreOptions, Successors } from '../../../streams/testing/search/successors.js'
import { search } from '../../../streams/testing/search.js'

const exploring = (bounds: Partial<SearchBounds>, more: Partial<ExploreOptions> = {}): ExploreOptions => ({
  bounds: { ...defaultBounds, ...bounds },
  settings: figure2Settings,
  step: checkedStep,
  symmetry: true,
  longTurns: false,
  silences: silencesOf({ ...defaultBounds, ...bounds }),
  forget: true,
  ...more,
})

describe('the parts that the search leaves out', () => {
  /**
   * All combinations of servers and disks that the search reached, and the number of states for that. `look` sees each
   * move.
   */
  const reached = (options: ExploreOptions, look: (from: Int32Array, successors: Successors) => void = () => undefined) => {
    const successors = new Successors(options)
    const { next, tables } = successors
    const { servers } = options.bounds
    const initial = successors.initial()
    const seen = new Map([[initial.join(), initial]])
    // A loop over a Map also visits keys that are added meanwhile.
    for (const state of seen.values()) {
      successors.from(state, 0, () => {
        look(state, successors)
        const key = next.join()
        const inVain = options.forget && isInVain(next, { has: (state) => seen.has(state.join()) })
        if (!inVain && !seen.has(key)) seen.set(key, next.slice())
      })
    }
    const clusters = [...seen.values()].map((state) =>
      // Drop messages that wait for a disk. Some of them may be messages without a further effect.
      [...state.subarray(0, servers)].map((host) => keyOfHost({ ...tables.hosts.at(host), waiting: [] })).join(),
    )
    return { states: seen.size, clusters: [...new Set(clusters)].sort() }
  }

  it.each([
    { servers: 2, terms: 2, entries: 0, messages: 2 },
    { servers: 2, terms: 2, entries: 0, messages: 3, crashes: 2, duplicates: 0 },
    { servers: 2, terms: 1, entries: 0, messages: 2, heartbeats: 4, crashes: 0 },
    { servers: 3, terms: 1, entries: 0, messages: 2 },
    { servers: 2, terms: 2, entries: 0, messages: 2, duplicates: 0, preVote: true },
    { servers: 3, terms: 1, entries: 0, messages: 2, changes: 1, crashes: 0, duplicates: 0 },
    { servers: 2, terms: 2, entries: 0, messages: 2, changes: 1, crashes: 0, duplicates: 0 },
  ])('messages without a further effect: %j', ({ preVote = false, ...bounds }) => {
    const settings = { ...figure2Settings, electionTimeoutMs: { min: 0, max: 0 }, preVote }
    const all = reached(exploring(bounds, { settings, forget: false, symmetry: false }))
    const fewer = reached(exploring(bounds, { settings, symmetry: false }))
    expect(fewer.clusters).toEqual(all.clusters)
    expect(fewer.states).toBeLessThan(all.states)
  })

  it.each([
    { servers: 2, terms: 2, entries: 0, messages: 2 },
    { servers: 2, terms: 1, entries: 1, messages: 2 },
    { servers: 3, terms: 1, entries: 0, messages: 2 },
    { servers: 2, terms: 2, entries: 0, messages: 2, preVote: true },
  ])('a message without a further effect still has none after any move: %j', ({ preVote = false, ...bounds }) => {
    const settings = { ...figure2Settings, electionTimeoutMs: { min: 0, max: 0 }, preVote }
    let kept = 0
    reached(exploring(bounds, { settings, forget: false, symmetry: false }), (state, successors) => {
      const { next, tables } = successors
      const inFlight = next.subarray(bounds.servers, bounds.servers + bounds.messages)
      const outlook = successors.outlookOf(next)
      const isSpentNow = (message: Message) => tables.isSpent(tables.message(message), next, outlook)
      for (const number of new Set(state.subarray(bounds.servers, bounds.servers + bounds.messages))) {
        if (number === 0 || !inFlight.includes(number) || !tables.isSpent(number, state, successors.outlookOf(state))) continue
        kept++
        const host = next[tables.receiver(number)]!
        const { host: after, sent } = tables.outcome(host, 'deliver', number)
        const [a, b] = [tables.hosts.at(host), tables.hosts.at(after)]
        // The answer may have to wait for the disk. Then it is a message without a further effect, too.
        const [before, waiting] = [a, b].map((it) => it.waiting.map(({ message }) => message)) as [Message[], Message[]]
        const isIt = keyOfHost({ ...a, waiting: [] }) === keyOfHost({ ...b, waiting: [] })
        const answers = [...sent.map((it) => tables.messages.at(it)), ...waiting.filter((it) => !before.includes(it))]
        if (!isIt || !answers.every(isSpentNow)) throw new Error(keyOfMessage(tables.messages.at(number)))
      }
    })
    expect(kept).toBeGreaterThan(1_000)
  })

  it('no state: states with a new hash are all that are new', () => {
    const bounds = { servers: 3, terms: 1, entries: 0 }
    expect(search(bounds).states).toBe(reached(exploring(bounds)).states)
  })

  it('names: with all of them there are nearly as many times the states as there are orders', () => {
    const bounds = { servers: 3, terms: 1, entries: 0, messages: 3, crashes: 0 }
    const [one, all] = [search(bounds), search({ ...bounds, symmetry: false })]
    expect(all.depth).toBe(one.depth)
    expect(all.states / one.states).toBeGreaterThan(5)
    expect(all.states / one.states).toBeLessThanOrEqual(6)
  })

  it('nothing important: a whole cluster can follow every path of the search, and reaches the same state', async () => {
    const violation = new InvariantViolation('none', 'the end')
    await fc.assert(
      fc.property(fc.boolean(), fc.array(fc.nat(), { minLength: 40, maxLength: 40 }), (longTurns, choices) => {
        const options = exploring({ servers: 3, terms: 2, entries: 2, changes: 1, heartbeats: 2 }, { longTurns })
        const successors = new Successors(options)
        let state = successors.initial()
        const way: number[] = []
        for (const choice of choices) {
          const following: Int32Array[] = []
          successors.from(state, 0, () => following.push(successors.next.slice()))
          if (following.length === 0) break
          way.push(choice % following.length)
          state = following[choice % following.length]!
        }
        expect(transcribe(options, way, violation)).toContain('the end')
      }),
      { numRuns: 25 },
    )
  })
})
