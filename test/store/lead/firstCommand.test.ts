import { expect, it } from '@jest/globals'
import { type Leader, reducingRun } from '../../../src/store/lead/reduce.js'
import { type BatchRequest, textOfRequest } from '../../../src/store/log/entry.js'
import { newestLogFormat } from '../../../src/store/format/formats.js'
import { emptyReplica } from '../../../src/store/log/replica.js'
import { Reducing } from '../../../src/store/reduce/rootReducer.js'
import { isKnown } from '../../../src/store/values/measure.js'
import { todos, storeCluster } from '../cluster.js'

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
  const reducing = new Reducing({ todos })
  const state = { todos: Array.from({ length: 5_000 }, (_, id) => ({ id: `${id}`, text: '', done: false })) }
  const replica = { ...emptyReplica(reducing), state, version: 1, logFormat: newestLogFormat }
  const limits = { maxCommandBytes: 1 << 20, windowBytes: 1 << 20 }
  const sources = { isSlow: () => false, replica: () => replica, now: () => 0, nextNumber: () => 1 }
  const leader: Leader = { id: 'n1', term: 1, reducing, reduce: reducing.reduce, ...limits, ...sources }
  const batch: BatchRequest = { _tag: 'Reduce', session: 1, serial: 0, hash: 0, commands: [{ type: 'todos/toggled', payload: '1' }] }
  const turns = [...reducingRun(leader, [{ from: 'n1', batch, text: textOfRequest(batch) }], replica)]
  expect(turns.length).toBeGreaterThan(10)
})
