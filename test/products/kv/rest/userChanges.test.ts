import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type ClientError, createClient } from '../../../../streams/kv.js'
import { httpTransport, httpUsers, type UserChange } from '../../../../streams/node.js'
import { type HttpCluster, httpCluster } from './httpCluster.js'

/* `httpUsers`: our own client for the users and roles in a store. */

let cluster: HttpCluster
let endpoints: ReadonlyArray<string>
/** It takes requests, and breaks the connection instead of an answer. */
let silent: Server
let silentUrl: string
beforeAll(async () => {
  cluster = await httpCluster()
  await cluster.leader()
  endpoints = Object.values(cluster.peers)
  silent = createServer((request) => request.destroy()).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  silentUrl = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`
})
afterAll(() => {
  cluster.close()
  silent.close()
})

const reasonOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'done',
    (error: unknown) => (error as ClientError).reason,
  )
const absent = 'http://127.0.0.1:1'

describe('httpUsers', () => {
  it('makes users and roles, enables them, and gets tokens', async () => {
    const users = httpUsers({ endpoints: [absent, ...endpoints] })
    const changes: ReadonlyArray<UserChange> = [
      { type: 'addUser', name: 'root', password: 'secret' },
      { type: 'grantRole', user: 'root', role: 'root' },
      { type: 'addRole', name: 'reader' },
      { type: 'grantPermission', role: 'reader', may: 'read', prefix: 'a/' },
      { type: 'grantPermission', role: 'reader', may: 'write', start: 'b', end: 'c' },
      { type: 'revokePermission', role: 'reader', start: 'b', end: 'c' },
      { type: 'addUser', name: 'ann', password: 'old' },
      { type: 'changePassword', name: 'ann', password: 'pass' },
      { type: 'grantRole', user: 'ann', role: 'reader' },
      { type: 'addUser', name: 'eve' },
      { type: 'deleteUser', name: 'eve' },
    ]
    for (const change of changes) await users.change(change)
    expect(await reasonOf(users.logIn('ann', 'pass'))).toMatchObject({ _tag: 'Refused', refusal: { _tag: 'Malformed' } })
    expect(await users.isEnabled()).toBe(false)
    expect(await users.change({ type: 'enable' })).toEqual({ revision: expect.any(Number) })
    expect(await users.isEnabled()).toBe(true)

    const byRoot = httpUsers({ endpoints, token: await users.logIn('root', 'secret') })
    expect(await byRoot.users()).toEqual([
      { name: 'ann', roles: ['reader'] },
      { name: 'root', roles: ['root'] },
    ])
    expect(await byRoot.roles()).toEqual([{ name: 'reader', permissions: [{ may: 'read', prefix: 'a/' }] }])
    expect(await reasonOf(byRoot.change({ type: 'addRole', name: 'reader' }))).toMatchObject({
      _tag: 'Refused',
      refusal: { _tag: 'AuthRefused', reason: 'RoleAlreadyExist' },
    })
    expect(await reasonOf(users.users())).toMatchObject({ _tag: 'Denied' })
    expect(await reasonOf(users.logIn('ann', 'old'))).toMatchObject({ _tag: 'Denied' })

    const transport = httpTransport({ token: await users.logIn('ann', 'pass') })
    const client = createClient({ transport, endpoints })
    expect(await client.get('a/1')).toBeNull()
    expect(await reasonOf(client.get('b'))).toMatchObject({ _tag: 'Refused', refusal: { reason: 'PermissionDenied' } })
    client.close()
    transport.close()
  })

  it('says why no server answered, and what an endpoint without a scheme lacks', async () => {
    await expect(httpUsers({ endpoints: [absent] }).isEnabled()).rejects.toThrow(/the last try: .*ECONNREFUSED/)
    await expect(httpUsers({ endpoints: ['localhost:7401'] }).isEnabled()).rejects.toThrow('write http:// or https:// before it')
  })

  it('says whether a change may have been done', async () => {
    expect(await reasonOf(httpUsers({ endpoints: [absent] }).change({ type: 'disable' }))).toMatchObject({ _tag: 'Unavailable' })
    expect(await reasonOf(httpUsers({ endpoints: [silentUrl, ...endpoints] }).change({ type: 'disable' }))).toMatchObject({
      _tag: 'Indeterminate',
    })
    expect(await httpUsers({ endpoints: [silentUrl, ...endpoints] }).isEnabled()).toBe(true)
  })
})
