import { expect, it } from '@jest/globals'
import { type LeaderContext, reduceBatches } from '../../../../src/products/store/lead/reduce.js'
import { type BatchRequest, encodeRequest } from '../../../../src/products/store/log/entry.js'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { isKnown } from '../../../../src/values/measure.js'
import { storeCluster, todos } from '../cluster.js'

/* A reducer needs its slice measured. A new leader that did all of that in one turn would lose its term. */

it('a follower measures the values of a change as they come', () => {
  const cluster = storeCluster({ todos })
  cluster.startAll()
  cluster.run(1_000)
  cluster.leader().dispatch(todos.added({ id: 'a', text: 'milk' }))
  cluster.run(1_000)
  expect(cluster.followers().map((store) => isKnown(store.getState().todos[0]!))).toEqual([true, true])
})

it('a leader measures the rest in time slices, before its first reducer', () => {
  const rootReducer = new RootReducer({ todos })
  const state = { todos: Array.from({ length: 5_000 }, (_, id) => ({ id: `${id}`, text: '', done: false })) }
  const replica = { ...emptyReplica(rootReducer), state, version: 1, logFormat: newestLogFormat }
  const limits = { maxCommandBytes: 1 << 20, maxInflightBytes: 1 << 20, maySplit: true }
  const sources = { isSlow: () => false, replica: () => replica, now: () => 0, nextNumber: () => 1 }
  const leader: LeaderContext = { id: 'n1', term: 1, rootReducer, reduce: rootReducer.reduce, ...limits, ...sources }
  const batch: BatchRequest = { _tag: 'Reduce', session: 1, serial: 0, hash: 0, commands: [{ type: 'todos/toggled', payload: '1' }] }
  const turns = [...reduceBatches(leader, [{ from: 'n1', batch, text: encodeRequest(batch) }], replica)]
  expect(turns.length).toBeGreaterThan(10)
})
