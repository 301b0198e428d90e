import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { bytes, noPut } from '../../../harnesses/etcdCompare/draw.js'
import { call, type Operation } from '../../../harnesses/etcdCompare/operation.js'
import { Target } from '../../../harnesses/etcdCompare/target.js'
import { startOurs, type Started } from '../../../harnesses/etcdCompare/servers.js'
import { noWatch } from '../../../harnesses/etcdCompare/watches.js'

/* Answers that a real etcd gave, for what `npm run harness -- etcd-compare` once found. */

let server: Started
let target: Target
beforeAll(async () => {
  server = await startOurs()
  target = new Target('the store', server.port)
})
afterAll(async () => {
  target.close()
  await server.stop()
})

const put = { ...noPut, key: bytes('b'), value: bytes('1') }
const watch = (value: Partial<typeof noWatch>): Operation => ({
  _tag: 'Watch',
  request: { _tag: 'Create', value: { ...noWatch, key: bytes('b'), ...value } },
  isAhead: false,
})
const inner = (...success: ReadonlyArray<unknown>) => ({ _tag: 'Txn', value: { compares: [], success, failure: [] } }) as const

describe('as in etcd,', () => {
  it('a lease lives for two seconds at least', async () => {
    expect(await target.execute(call('LeaseGrant', { id: 0n, ttl: 1 }), 1)).toMatchObject({ ttl: 2 })
  })

  it('a lease that is not there comes before a key that is not there', async () => {
    const answer = await target.execute(call('Put', { ...put, value: bytes(''), lease: 5n, ignoreValue: true }), 1)
    expect(answer).toEqual({ code: 5, message: 'etcdserver: requested lease not found' })
  })

  it('a compaction to a negative revision is refused', async () => {
    const answer = await target.execute(call('Compact', { revision: -3, physical: false }), 1)
    expect(answer).toEqual({ code: 11, message: 'etcdserver: mvcc: required revision has been compacted' })
  })

  it('a watch reports the version before the revision, also of a key that changed twice in it', async () => {
    await target.execute(call('Put', put), 1)
    await target.execute(watch({ prevKv: true }), 2)
    const remove = { _tag: 'DeleteRange', value: { key: put.key, rangeEnd: bytes(''), prevKv: false } } as const
    const request = inner(inner({ _tag: 'Put', value: { ...put, value: bytes('2') } }), inner(remove)).value
    const done = await target.execute(call('Txn', request as Parameters<typeof call<'Txn'>>[1]), 2)
    expect(done).toMatchObject({ header: { revision: 3 }, responses: [{ value: { header: { revision: 0 } } }, {}] })
    const received = await target.execute({ _tag: 'EndWatches' }, 3)
    expect(received).toMatchObject({ 0: [{ prevKv: { modRevision: 2 } }, { type: 1, prevKv: { modRevision: 2 } }] })
  })

  it('a transaction has a bound, also if its lists are short', async () => {
    const twice = inner(...Array.from({ length: 100 }, () => ({ _tag: 'Put', value: put })))
    const request = inner(...Array.from({ length: 11 }, () => twice)).value as Parameters<typeof call<'Txn'>>[1]
    expect(await target.execute(call('Txn', request), 3)).toEqual({ code: 3, message: 'etcdserver: too many operations in txn request' })
  })

  it.each([
    [{ startRevision: -1 }, 'etcdserver: mvcc: required revision has been compacted'],
    [{ rangeEnd: bytes('a') }, 'mvcc: watcher range is empty'],
  ])('a watch of %j does not begin', async (request, cancelReason) => {
    expect(await target.execute(watch(request), 3)).toMatchObject({ '-1': [{ created: true, canceled: true, cancelReason }] })
  })
})
