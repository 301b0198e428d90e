import { describe, expect, it } from '@jest/globals'
import { lastValueFrom } from 'rxjs'
import { root } from '../../../../src/products/kv/auth/state.js'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { leaseId } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { clientsOf, keysOf } from './clients.js'
import { ann, enabling, withShards } from './storeUsers.js'

const id = leaseId('00000000000000a1')
const keys = ['/a', '/b/1', '/c/1']

/** A lease with a key in each group. Each request comes from a new client, as from another process. */
const leased = async (ttlMs: number) => {
  const store = clientsOf(['n1', 'n2', 'n3', 'n4', 'n5'], ['/b/', '/c/'])
  const { wait, newClient } = store
  const execute = (command: KvCommand) => wait(lastValueFrom(newClient().execute(command)))
  await execute({ _tag: 'GrantLease', id, ttlMs })
  await wait(Promise.all(keys.map((key) => newClient().put(key, '1', { lease: id }))))
  return { ...store, execute, left: async (prefix = '/') => keysOf(await wait(store.client.range(prefix))) }
}

describe('the machines of a sharded store', () => {
  it('can all ask each other, although followers of the map never hear each other', () => {
    const ids = ['n1', 'n2', 'n3', 'n4', 'n5']
    const { server } = clientsOf(ids, [])
    expect(ids.flatMap((from) => ids.filter((to) => server(from).raft.ask(to, Uint8Array.of(0)) === null))).toEqual([])
  })
})

describe('a lease of a sharded store', () => {
  it('keeps its keys in all groups while any process renews it, and ends them together', async () => {
    const { execute, run, left } = await leased(3_000)
    for (let i = 0; i < 8; i++) {
      expect(await execute({ _tag: 'RenewLease', id })).toMatchObject({ _tag: 'Done' })
      run(1_000)
    }
    run(1_500)
    expect(await left()).toEqual(keys)
    run(1_000)
    expect(await left()).toEqual([])
  })

  it('is shown and revoked with its keys in all groups', async () => {
    const { execute, left, wait, client } = await leased(60_000)
    expect(await execute({ _tag: 'ShowLease', id, keys: true })).toMatchObject({ answer: { ttlMs: 60_000, keys } })
    expect(await execute({ _tag: 'RevokeLease', id })).toMatchObject({ answer: { deleted: 3 } })
    expect(await left()).toEqual([])
    await expect(wait(client.put('/b/1', '1', { lease: id }))).rejects.toMatchObject({ reason: { refusal: { _tag: 'LeaseNotFound' } } })
  })

  it.each(['/a', '/b/1'])('is shown with all its keys at each moment while %s moves into a new shard', async (prefix) => {
    const { server, newClient, run } = await leased(60_000)
    const client = newClient()
    const answers: unknown[] = []
    const dividing = server('n1').divide(prefix).subscribe()
    while (!dividing.closed) {
      client.execute({ _tag: 'ShowLease', id, keys: true }).subscribe((event) => event._tag === 'Done' && answers.push(event.answer))
      run(5)
    }
    run(3_000)
    expect(answers.length).toBeGreaterThan(10)
    for (const answer of answers) expect(answer).toMatchObject({ keys })
  })

  it('is renewed at the etcd port of a shard too', async () => {
    const { server, leaderOf, run, left } = await leased(3_000)
    for (let i = 0; i < 8; i++) {
      server(leaderOf(2)!)
        .server(2)!
        .submit({ anyKey: true, caller: anonymous, command: { _tag: 'RenewLease', id } })
      run(1_000)
    }
    expect(await left()).toEqual(keys)
  })

  it('is copied once for many writes at the same time', async () => {
    const { execute, wait, client } = await leased(60_000)
    const other = leaseId('00000000000000a2')
    await execute({ _tag: 'GrantLease', id: other, ttlMs: 60_000 })
    await wait(Promise.all(Array.from({ length: 10 }, (_, i) => client.put(`/b/x${i}`, '1', { lease: other }))))
    expect(await execute({ _tag: 'RevokeLease', id: other })).toMatchObject({ answer: { deleted: 10 } })
  })

  it('keeps its keys while group 0 has no majority, and ends afterwards', async () => {
    const { stopGroup, run, left } = await leased(3_000)
    await left()
    const restart = stopGroup(0)
    run(10_000)
    expect(await left('/b/')).toEqual(['/b/1'])
    restart()
    run(8_000)
    expect(await left()).toEqual([])
  })

  it('ends in a shard that missed its revocation, and is not shown without that shard', async () => {
    const { stopGroup, execute, left } = await leased(600_000)
    const restart = stopGroup(2)
    expect(await execute({ _tag: 'ShowLease', id, keys: true })).toMatchObject({ _tag: 'Unavailable' })
    expect(await execute({ _tag: 'RevokeLease', id })).toMatchObject({ answer: { deleted: 2 } })
    restart()
    expect(await left()).toEqual([])
  })

  it('is not revoked or shown by a user without the right for its key in a shard', () => {
    const { ask, change } = withShards(['/b/'])
    for (const one of enabling) change(0, one)
    ask(0, { _tag: 'GrantLease', id, ttlMs: 60_000 }, root)
    expect(ask(2, { _tag: 'Put', key: key('/b/1'), value: Uint8Array.of(1), prevKv: false, lease: id }, root)).toMatchObject({
      _tag: 'Written',
    })
    const denied = { _tag: 'AuthRefused', reason: 'PermissionDenied' }
    expect([ask(0, { _tag: 'RevokeLease', id }, ann), ask(0, { _tag: 'ShowLease', id, keys: true }, ann)]).toEqual([denied, denied])
    expect(ask(0, { _tag: 'RevokeLease', id }, root)).toMatchObject({ deleted: 1 })
  })
})
