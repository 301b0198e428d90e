import { expect, it } from '@jest/globals'
import { hashOfBatch } from '../../../../src/products/store/log/entry.js'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { slice } from '../../../../streams/store.js'
import type { PagesContext } from '../../../../streams/products/store/serve/context.js'
import { isLogged, validateBatch } from '../../../../streams/products/store/serve/proposals.js'
import { counter } from '../cluster.js'

/** A server whose log has a batch with this hash under every name. */
const serverWith = (rootReducer: RootReducer, hash?: number): PagesContext => {
  const clients = { sessions: { get: () => ({ value: 1 }) }, answers: { get: () => (hash === undefined ? undefined : { hash }) } }
  const value = { ...emptyReplica(rootReducer), version: 1, logFormat: newestLogFormat, clients }
  const store = { rootReducer, replica$: { value }, maxCommandBytes: 1_000 }
  return { store, access: { whyNot: () => null }, options: {} } as unknown as PagesContext
}

it('a server that lacks a reducer knows the retry of a batch that another server has taken', () => {
  const [batch, ann] = [{ _tag: 'Reduce' as const, session: 5, serial: 1, commands: [counter.added(1)] }, { id: 'ann' }]
  const first = validateBatch(batch, ann, serverWith(new RootReducer({ counter })))
  if (first._tag !== 'Entry') throw new Error('The first server has refused it.')
  const other = serverWith(new RootReducer({ counter: slice({ name: 'counter', initial: 0, reducers: {} }) }), hashOfBatch(first.entry))
  const others = [isLogged(batch, { id: 'ben' }, other), isLogged({ ...batch, commands: [counter.added(2)] }, ann, other)]
  expect([isLogged(batch, ann, other), others]).toEqual([true, [false, false]])
})

it('a page may not dispatch an internal reducer, but still gets the answer of one that an older release has taken', () => {
  const plan = slice({ name: 'plan', initial: 'free', reducers: (reducer) => ({ paid: reducer(() => 'pro', { internal: true }) }) })
  const rootReducer = new RootReducer({ counter, plan })
  const batch = { _tag: 'Reduce' as const, session: 5, serial: 1, commands: [counter.added(1), plan.paid()] }
  expect(validateBatch(batch, null, serverWith(rootReducer))).toEqual({
    _tag: 'Refused',
    at: 1,
    reason: 'internal',
    message: expect.stringContaining('is internal'),
  })
  expect(validateBatch(batch, null, serverWith(rootReducer, 7))._tag).toBe('Entry')
})
