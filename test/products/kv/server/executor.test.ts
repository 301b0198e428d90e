import { expect, it } from '@jest/globals'
import { BehaviorSubject, NEVER } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { leaseId } from '../../../../src/products/kv/ids.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { executor } from '../../../../streams/products/kv/server/executor.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { record } from './cluster.js'

const grant = { caller: anonymous, command: { _tag: 'GrantLease', id: leaseId('a'.repeat(16)), ttlMs: 1_000 } } as const

it.each([
  ['goes on when all servers know it: a new cluster agrees soon', 99, { _tag: 'NotLeader', leader: null }],
  ['is refused if a server never does', 1, { _tag: 'Malformed', reason: expect.stringContaining('older release') }],
])('a command that not all servers know yet %s', (_, later, reply) => {
  const scheduler = new VirtualScheduler()
  const version$ = new BehaviorSubject(1)
  const requests = executor({
    version$,
    scheduler,
    store: emptyStore,
    refusal: () => ({ _tag: 'NotLeader', leader: null }),
    propose: () => NEVER as never,
    read: () => NEVER,
    onClock: () => NEVER,
  })
  const { values } = record(requests.submit(grant))
  scheduler.runUntil(1_999)
  expect(values).toEqual([])
  version$.next(later)
  scheduler.runUntil(2_000)
  expect(values).toEqual([reply])
})
