import { describe, expect, it } from '@jest/globals'
import { type ClientEffect, type ClientEvent, initialClientState, stepClient } from '../../../../src/products/store/page/client.js'

const id = { session: 3, proof: 'p', first: 7, after: 10 }
const requested = (isRestored: boolean): ClientEvent => ({ _tag: 'Requested', batch: { id, isRestored } })
const sendable: ClientEvent = { _tag: 'Sendable', entry: { _tag: 'Register' } }
const answer: ClientEvent = { _tag: 'Answer', isUnsure: false, result: { _tag: 'Fenced' } }

/** The events of a connection, up to its snapshot. */
const connected = (snapshot: object = {}): ReadonlyArray<ClientEvent> => [
  { _tag: 'Connecting', page: { phase: 'Received', user: null, history: 'a', appliedIndex: 10 } },
  { _tag: 'Opened', token: null },
  { _tag: 'Welcome', heartbeatMs: 1, maxCommandBytes: 1, user: null, isResumed: false, isRolledBack: false },
  {
    _tag: 'Snapshot',
    history: 'a',
    appliedIndex: 11,
    version: 1,
    place: null,
    reduced: null,
    hasSession: true,
    parts: 1,
    text: '',
    ...snapshot,
  },
]

const effectsOf = (tag: ClientEffect['_tag'], events: ReadonlyArray<ClientEvent>): ReadonlyArray<ClientEffect> => {
  let state = initialClientState
  return events.flatMap((event) => {
    const [next, effects] = stepClient(state, event)
    state = next
    return effects.filter(({ _tag }) => _tag === tag)
  })
}

describe('a batch that a log may have', () => {
  it.each([
    ['the first try', [requested(false)], false],
    ['a try over the next connection', [requested(false), sendable, ...connected()], true],
    ['the batch of a closed page', [requested(true)], true],
    ['the batch after a repeated one', [requested(true), sendable, answer, requested(false)], false],
  ])('%s: its proposal and its answer say whether it is one', (_, before, isOne) => {
    const events = [...connected(), ...before, sendable, answer]
    expect(effectsOf('Propose', events).at(-1)).toMatchObject({ isRetry: isOne, proof: 'p' })
    expect(effectsOf('Answer', events).at(-1)).toMatchObject({ isUnsure: isOne })
  })

  it.each([
    ['that has lost the session has it', [sendable], { hasSession: false }, { session: 3, serial: 7 }],
    ['of another history has it', [sendable], { history: 'b' }, { session: 3, serial: 7 }],
    ['that knows the session says itself', [sendable], { hasSession: true }, null],
    ['from before the batch lacks it', [sendable], { hasSession: false, appliedIndex: 10 }, null],
    ['lacks a batch that was never sent', [], { hasSession: false }, null],
  ])('a state %s', (_, tries, snapshot, reduced) => {
    const events = [...connected(), requested(false), ...tries, ...connected(snapshot)]
    expect(effectsOf('Snapshot', events).at(-1)).toMatchObject({ reduced })
  })

  it('names its session in each greeting, until the history is another one', () => {
    const greetings = effectsOf('Greet', [requested(false), ...connected({ history: 'b' }), ...connected()])
    expect(greetings).toMatchObject([{ session: 3 }, { session: null }])
  })
})
