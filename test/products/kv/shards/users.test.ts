import { describe, expect, it } from '@jest/globals'
import { root } from '../../../../src/products/kv/auth/state.js'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import { key } from '../../../../src/products/service/key.js'
import { ann, enabling, five, largeRight, put, reader, withShards } from './storeUsers.js'

/* One set of users for all groups: who may do nothing in group 0 may do nothing in a shard. */

const get = (k: string): KvCommand => ({ _tag: 'Get', key: key(k), revision: null })
const unnamed = { _tag: 'AuthRefused', reason: 'UserEmpty' }
const denied = { _tag: 'AuthRefused', reason: 'PermissionDenied' }
const written = { _tag: 'Written' }

describe('users and roles of a sharded store', () => {
  it('count in every shard as soon as the change is answered', () => {
    const { ask, change } = withShards(['/a/'])
    ask(2, put('/a/1'))
    for (const how of enabling) expect(change(0, how)).toMatchObject({ _tag: 'AuthChanged' })
    expect([ask(2, put('/a/1')), ask(2, get('/a/1')), ask(0, get('x'))]).toEqual([unnamed, unnamed, unnamed])
    expect([ask(2, get('/a/1'), ann), ask(2, put('/a/1'), ann)]).toMatchObject([{ _tag: 'Got', kv: { version: 1 } }, denied])
    change(0, { _tag: 'RevokeRole', user: ann, role: reader })
    expect(ask(2, get('/a/1'), ann)).toEqual(denied)
  })

  it('count in a shard from its birth, also within another one', () => {
    const { ask, change, divide } = withShards([])
    for (const how of enabling) change(0, how)
    for (const prefix of ['/a/', '/a/b/']) divide(prefix)
    expect([ask(2, put('/a/1')), ask(3, put('/a/b/1'))]).toEqual([unnamed, unnamed])
    expect([ask(2, put('/a/1'), root), ask(3, put('/a/b/1'), root)]).toMatchObject([written, written])
  })

  it('count while group 0 has no majority, also after a restart', () => {
    const { ask, change, run, crash, start, server } = withShards(['/a/'])
    for (const how of enabling) change(0, how)
    for (const id of five) {
      crash(id)
      start(id)
      server(id).server(0)?.kill()
    }
    run(5_000)
    expect([ask(2, put('/a/1')), ask(2, put('/a/1'), ann), ask(2, put('/a/1'), root)]).toMatchObject([unnamed, denied, written])
  })

  it('are refused where they would outgrow the map', () => {
    const { change } = withShards(['/a/'], 1, { maxCommandBytes: 10_000 })
    for (const how of enabling) change(0, how)
    expect(['1', '2'].map((first) => change(0, largeRight(first, 3_000)))).toMatchObject([
      { _tag: 'AuthChanged' },
      { _tag: 'AuthRefused', reason: 'AuthTooLarge' },
    ])
  })

  it('that have outgrown the map still lose their rights in every shard, and keep the small ones', () => {
    const { ask, change, impose } = withShards(['/a/'], 1, { maxCommandBytes: 10_000 })
    for (const how of enabling) change(0, how)
    // In the map, each of these zeros takes six bytes.
    impose(0, largeRight('\0'.repeat(1_000), 0))
    expect(ask(2, get('/a/1'), ann)).toMatchObject({ _tag: 'Got' })
    expect(change(0, { _tag: 'RevokeRole', user: ann, role: reader })).toMatchObject({ _tag: 'AuthChanged' })
    expect([ask(2, get('/a/1'), ann), ask(2, put('/a/1'), root)]).toMatchObject([denied, written])
  })

  it('of a shard that is ahead of group 0, as after a recovery, do not hide later changes', () => {
    const { ask, change, impose } = withShards(['/a/'])
    for (const how of enabling) change(0, how)
    impose(2, { _tag: 'AddRole', name: key('late') })
    expect(change(0, { _tag: 'DeleteUser', name: ann })).toMatchObject({ _tag: 'AuthChanged' })
    expect(ask(2, get('/a/1'), ann)).toEqual(denied)
  })

  it('change in group 0 alone', () => {
    const { change } = withShards(['/a/'])
    expect(change(2, enabling[0]!)).toEqual({ _tag: 'WrongShard', prefix: '', group: 0 })
  })

  it('are answered as unknown while a shard cannot take them, and count there later', () => {
    const { asking, ask, change, run, server, crash, start } = withShards(['/a/'])
    for (const how of enabling.slice(0, -1)) change(0, how)
    const kept = five.filter((id) => server(id).server(2) !== undefined)
    for (const id of kept) server(id).server(2)!.kill()
    const enabled = asking(0, { _tag: 'ChangeAuth', change: enabling.at(-1)! })
    run(4_000)
    expect(enabled.values).toEqual([])
    run(2_000)
    expect(enabled.values).toEqual([{ _tag: 'Indeterminate' }])
    expect(ask(0, put('x'))).toEqual(unnamed)
    for (const id of kept) {
      crash(id)
      start(id)
    }
    run(10_000)
    expect(ask(2, put('/a/1'))).toEqual(unnamed)
  })
})
