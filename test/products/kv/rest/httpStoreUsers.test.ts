import { afterAll, beforeAll, describe, expect, it } from '@jest/globals'
import { type Answer, errorOf, httpCluster, type HttpCluster } from './httpCluster.js'

/* Users and roles in the store, managed over HTTP. The operator's file has two users too. */

let cluster: HttpCluster
let leader: string
let follower: string
beforeAll(async () => {
  cluster = await httpCluster({
    users: [
      { name: 'operator', token: 'of-the-operator', may: ['read', 'write', 'operate'] },
      { name: 'writer', token: 'of-the-writer', may: ['read', 'write'] },
    ],
  })
  leader = await cluster.leader()
  follower = [...cluster.servers.keys()].find((id) => id !== leader)!
})
afterAll(() => cluster.close())

const by = (token: string | null) => ({ headers: token === null ? {} : { authorization: `Bearer ${token}` } })
const change = (token: string | null, body: object, id = follower): Promise<Answer> =>
  cluster.ask(id, { method: 'POST', path: '/v1/auth', body: JSON.stringify(body), ...by(token) })
const read = (token: string | null, path: string, id = follower): Promise<Answer> => cluster.ask(id, { path, ...by(token) })
const logIn = (name: string, password: string, id = follower): Promise<Answer> =>
  cluster.ask(id, { method: 'POST', path: '/v1/login', body: JSON.stringify({ name, password }) })
const tokenOf = async (name: string, password: string): Promise<string> =>
  (json(await logIn(name, password)) as { readonly token: string }).token
const json = ({ text }: Answer): unknown => JSON.parse(text)
const refusal = (answer: Answer): unknown => [answer.status, errorOf(answer).tag]

describe('before users are enabled', () => {
  it('only an operator may manage them', async () => {
    const role = { type: 'addRole', name: 'reader' }
    expect(refusal(await change('of-the-writer', role))).toEqual([403, 'Forbidden'])
    expect(refusal(await change(null, role))).toEqual([401, 'Unauthenticated'])
    expect(refusal(await read('of-the-writer', '/v1/users'))).toEqual([403, 'Forbidden'])
    expect(json(await change('of-the-operator', role))).toEqual({ revision: 2 })
  })

  it('there is no token, and they cannot be enabled without root', async () => {
    expect(refusal(await logIn('ann', 'x'))).toEqual([409, 'AuthNotEnabled'])
    expect(refusal(await change('of-the-operator', { type: 'enable' }))).toEqual([409, 'RootUserNotExist'])
  })

  it.each([
    { type: 'grantRoles', user: 'ann', role: 'reader' },
    { type: 'addUser' },
    { type: 'addUser', name: '' },
    { type: 'addUser', name: 'ann', pasword: 'x' },
    { type: 'grantPermission', role: 'reader', may: 'read' },
    { type: 'grantPermission', role: 'reader', may: 'read', key: 'a', prefix: 'a' },
    { type: 'grantPermission', role: 'reader', may: 'read', key: 'a', end: 'b' },
    { type: 'grantPermission', role: 'reader', may: 'all', key: 'a' },
    { type: 'revokePermission', role: 'reader', key: '' },
    [],
  ])('%j is no change', async (body) => {
    expect(refusal(await change('of-the-operator', body))).toEqual([400, 'BadRequest'])
  })
})

describe('users in the store', () => {
  beforeAll(async () => {
    const changes = [
      { type: 'addUser', name: 'root', password: 'secret' },
      { type: 'grantRole', user: 'root', role: 'root' },
      { type: 'addUser', name: 'ann', password: 'pass' },
      { type: 'addUser', name: 'ci' },
      { type: 'grantPermission', role: 'reader', may: 'read', prefix: 'config/' },
      { type: 'grantPermission', role: 'reader', may: 'write', key: 'b' },
      { type: 'grantPermission', role: 'reader', may: 'readwrite', start: 'c', end: 'd/e' },
      { type: 'grantRole', user: 'ann', role: 'reader' },
      { type: 'enable' },
    ]
    for (const one of changes) {
      const { status } = await change('of-the-operator', one)
      if (status !== 200) throw new Error(`${one.type}: ${status}`)
    }
  })

  it('do not keep a probe without a token from seeing that a server is ready', async () => {
    for (const id of cluster.servers.keys()) expect((await read(null, '/readyz', id)).status).toBe(200)
  })

  it('log in at every server, and do what their roles say', async () => {
    const token = await tokenOf('ann', 'pass')
    for (const id of cluster.servers.keys()) {
      expect((await read(token, '/v1/kv?prefix=config/', id)).status).toBe(200)
      expect(refusal(await read(token, '/v1/kv', id))).toEqual([403, 'Forbidden'])
    }
  })

  it.each([
    ['another password', 'ann', 'x'],
    ['an unknown name', 'eve', 'pass'],
    ['a user without a password', 'ci', ''],
  ])('do not log in with %s', async (_, name, password) => {
    expect(refusal(await logIn(name, password))).toEqual([401, 'Unauthenticated'])
  })

  it('are managed by root, and see themselves', async () => {
    const [root, ann] = [await tokenOf('root', 'secret'), await tokenOf('ann', 'pass')]
    const its = { name: 'ann', roles: ['reader'] }
    const permissions = [
      { may: 'write', key: 'b' },
      { may: 'readwrite', start: 'c', end: 'd/e' },
      { may: 'read', prefix: 'config/' },
    ]
    expect(json(await read(root, '/v1/users'))).toEqual({ users: [its, { name: 'ci', roles: [] }, { name: 'root', roles: ['root'] }] })
    expect(json(await read(root, '/v1/roles'))).toEqual({ roles: [{ name: 'reader', permissions }] })
    expect(json(await read(ann, '/v1/users?name=ann'))).toEqual({ users: [its] })
    expect(json(await read(ann, '/v1/roles?name=reader'))).toEqual({ roles: [{ name: 'reader', permissions }] })
    for (const path of ['/v1/users', '/v1/users?name=root', '/v1/roles']) expect(refusal(await read(ann, path))).toEqual([403, 'Forbidden'])
    expect(refusal(await change(ann, { type: 'addUser', name: 'eve', password: 'x' }))).toEqual([403, 'Forbidden'])
    expect(refusal(await change('of-the-operator', { type: 'disable' }))).toEqual([401, 'Unauthenticated'])
    expect(json(await read(null, '/v1/auth'))).toEqual({ enabled: true, revision: expect.any(Number) })
  })

  it.each<readonly [object, number, string]>([
    [{ type: 'addUser', name: 'ann', password: 'x' }, 409, 'UserAlreadyExist'],
    [{ type: 'grantRole', user: 'eve', role: 'reader' }, 404, 'UserNotFound'],
    [{ type: 'grantRole', user: 'ann', role: 'writer' }, 404, 'RoleNotFound'],
    [{ type: 'revokePermission', role: 'reader', key: 'x' }, 404, 'PermissionNotGranted'],
    [{ type: 'deleteUser', name: 'root' }, 400, 'InvalidAuthMgmt'],
  ])('%j is refused', async (body, status, tag) => {
    expect(refusal(await change(await tokenOf('root', 'secret'), body))).toEqual([status, tag])
  })

  it('lose their token with their password', async () => {
    const token = await tokenOf('ann', 'pass')
    expect((await change(await tokenOf('root', 'secret'), { type: 'changePassword', name: 'ann', password: 'new' }, leader)).status).toBe(
      200,
    )
    expect(refusal(await read(token, '/v1/kv/config%2Fa', leader))).toEqual([401, 'Unauthenticated'])
    expect(refusal(await logIn('ann', 'pass'))).toEqual([401, 'Unauthenticated'])
    expect((await logIn('ann', 'new')).status).toBe(200)
  })
})
