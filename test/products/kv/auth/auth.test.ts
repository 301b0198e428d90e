import { describe, expect, it } from '@jest/globals'
import {
  anonymous,
  apply,
  type AuthChange,
  emptyStore,
  encodeRequest,
  everything,
  from,
  key,
  type KeyRange,
  type KvCommand,
  leaseId,
  type RequestUser,
  revision,
  serial,
  sessionId,
  single,
  type Store,
  type TxnOp,
  withPrefix,
} from '../../../../src/products/kv/index.js'
import { decodeSnapshot, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { refusalToList, refusalToRead, refusalToWrite, userNow } from '../../../../src/products/kv/auth/rights.js'
import { right } from '../right.js'

/* Users and roles. Ann may read `a/`, and read and write `b`. */

const value = Uint8Array.of(1)
const lease = leaseId('0000000000000001')
const [root, ann] = [key('root'), key('ann')]

const put = (k: string, more: object = {}) => ({ _tag: 'Put', key: key(k), value, prevKv: false, ...more }) as const
const get = (k: string): TxnOp => ({ _tag: 'Get', key: key(k), revision: null })
const change = (how: AuthChange): KvCommand => ({ _tag: 'ChangeAuth', change: how })
const txn = (success: ReadonlyArray<TxnOp>, failure: ReadonlyArray<TxnOp> = []): KvCommand => ({
  _tag: 'Txn',
  compares: [],
  success,
  failure,
})

const step = (store: Store, command: KvCommand, user?: RequestUser) =>
  apply(store, store.appliedIndex + 1, encodeRequest({ caller: anonymous, command, ...(user && { user }) }))
const as = (name: string, { auth }: Store): RequestUser => ({ name: key(name), authRevision: auth.revision })
const all = (store: Store, ...changes: ReadonlyArray<AuthChange>): Store =>
  changes.reduce((before, how) => {
    const { result, store: after } = step(before, change(how), as('root', before))
    expect(result).toMatchObject({ _tag: 'AuthChanged' })
    return after
  }, store)

const withRoot = all(
  emptyStore(),
  { _tag: 'AddUser', name: root, password: value },
  { _tag: 'GrantRole', user: root, role: root },
  { _tag: 'AddUser', name: ann, password: value },
  { _tag: 'AddRole', name: key('reader') },
  { _tag: 'GrantPermission', role: key('reader'), permission: { range: withPrefix(key('a/')), may: 'READ' } },
  { _tag: 'AddRole', name: key('b') },
  { _tag: 'GrantPermission', role: key('b'), permission: { range: single(key('b')), may: 'READWRITE' } },
  { _tag: 'GrantRole', user: ann, role: key('reader') },
  { _tag: 'GrantRole', user: ann, role: key('b') },
)
const enabled = all(withRoot, { _tag: 'EnableAuth', tokenKey: value })
const leased = [{ _tag: 'GrantLease', id: lease, ttlMs: 1_000 } as const, put('a/1', { lease })].reduce(
  (store, command) => step(store, command, as('root', store)).store,
  enabled,
)

const refusalOf = (store: Store, command: KvCommand, user?: RequestUser): string | null => {
  const { result } = step(store, command, user)
  return result._tag === 'AuthRefused' ? result.reason : null
}

describe('the rights of a user', () => {
  it.each<readonly [string, KvCommand, string | null]>([
    [
      'reads in its range',
      { _tag: 'Range', range: withPrefix(key('a/')), limit: null, revision: null, keysOnly: false, count: false },
      null,
    ],
    [
      'reads everything',
      { _tag: 'Range', range: everything, limit: null, revision: null, keysOnly: false, count: false },
      'PermissionDenied',
    ],
    ['writes where it may', put('b', { prevKv: true }), null],
    ['writes where it may only read', put('a/1'), 'PermissionDenied'],
    ['deletes more than it may', { _tag: 'Delete', range: from(key('b')), prevKv: false }, 'PermissionDenied'],
    [
      'compares where it may not read',
      { _tag: 'CompareAndSet', key: key('c'), modRevision: revision(0), value, prevKv: false },
      'PermissionDenied',
    ],
    ['may do one branch of a transaction alone', txn([put('b')], [get('c')]), 'PermissionDenied'],
    ['nests what it may not do', txn([{ _tag: 'Txn', compares: [], success: [put('c')], failure: [] }]), 'PermissionDenied'],
    ['does nothing in a transaction', txn([]), null],
    ['ends a lease with keys of others', { _tag: 'RevokeLease', id: lease }, 'PermissionDenied'],
    ['uses such a lease', put('b', { lease }), 'PermissionDenied'],
    ['compacts', { _tag: 'Compact', revision: revision(2) }, 'PermissionDenied'],
    ['makes a role', change({ _tag: 'AddRole', name: key('mine') }), 'PermissionDenied'],
  ])('%s', (_, command, refusal) => {
    expect(refusalOf(leased, command, as('ann', leased))).toBe(refusal)
    expect(refusalOf(leased, command, as('root', leased))).toBeNull()
    expect(refusalOf(leased, command)).toBe('UserEmpty')
    expect(refusalOf(withRoot, command)).toBeNull()
  })

  it('are taken together: two ranges that meet are as good as one', () => {
    const range = { start: key('a/'), end: key('a2') }
    const read: KvCommand = { _tag: 'Range', range, limit: null, revision: null, keysOnly: false, count: false }
    expect(refusalOf(enabled, read, as('ann', enabled))).toBe('PermissionDenied')
    const wider = all(enabled, {
      _tag: 'GrantPermission',
      role: key('b'),
      permission: { range: { start: key('a0'), end: key('a2') }, may: 'READ' },
    })
    expect(refusalOf(wider, read, as('ann', wider))).toBeNull()
  })

  it('count as they are when the command is applied, and an older user is refused', () => {
    const later = all(enabled, { _tag: 'AddRole', name: key('other') })
    expect(refusalOf(later, put('b'), as('ann', enabled))).toBe('AuthOldRevision')
    const revoked = all(enabled, { _tag: 'RevokeRole', user: ann, role: key('b') })
    expect(refusalOf(revoked, put('b'), as('ann', revoked))).toBe('PermissionDenied')
  })

  it('reach to the end of the store if a permission does', () => {
    const permission = { range: from(key('m')), may: 'READ' } as const
    const reader = all(enabled, { _tag: 'GrantPermission', role: key('reader'), permission })
    const refusalToReadFrom = (start: string) => refusalToRead(reader.auth, as('ann', reader), from(key(start)))
    expect(['m', 'n', 'l'].map(refusalToReadFrom)).toEqual([null, null, 'PermissionDenied'])
  })

  it('to read and to write a range are two', () => {
    const ranges = [withPrefix(key('a/')), single(key('b')), single(key('c'))]
    const refusals = (store: Store, user?: RequestUser) =>
      [refusalToRead, refusalToWrite].map((refusalTo) => ranges.map((range) => refusalTo(store.auth, user, range)))
    expect(refusals(enabled, as('ann', enabled))).toEqual([
      [null, null, 'PermissionDenied'],
      ['PermissionDenied', null, 'PermissionDenied'],
    ])
    expect(new Set(refusals(enabled, as('root', enabled)).flat())).toEqual(new Set([null]))
    expect(new Set(refusals(enabled).flat())).toEqual(new Set(['UserEmpty']))
    expect(new Set(refusals(withRoot).flat())).toEqual(new Set([null]))
  })

  it('to list the leases are those to read all their keys', () => {
    const writer = step(leased, put('b', { lease }), as('root', leased)).store
    const other = step(leased, put('c', { lease }), as('root', leased)).store
    expect([leased, writer, other].map((store) => refusalToList(store, as('ann', store)))).toEqual([null, null, 'PermissionDenied'])
    expect([refusalToList(other, as('root', other)), refusalToList(other, undefined)]).toEqual([null, 'UserEmpty'])
  })

  it('also guard the remembered answers of a session', () => {
    const opened = step(enabled, { _tag: 'Register' }, as('root', enabled)).store
    const session = { _tag: 'Session', session: sessionId(opened.appliedIndex), serial: serial(0), firstUnanswered: serial(0) } as const
    const command = put('secret', { prevKv: true })
    const by = (name: string) => encodeRequest({ user: as(name, opened), caller: session, command })
    const { store } = apply(opened, opened.appliedIndex + 1, by('root'))
    expect(apply(store, store.appliedIndex + 1, by('root')).result).toMatchObject({ _tag: 'Written' })
    expect(apply(store, store.appliedIndex + 1, by('ann')).result).toEqual({ _tag: 'AuthRefused', reason: 'PermissionDenied' })
  })
})

describe('a user of an older revision', () => {
  const before = as('ann', enabled)

  it('is still the same after other changes', () => {
    const changed = all(enabled, { _tag: 'ChangePassword', name: ann, password: value })
    for (const store of [enabled, changed]) {
      const { auth } = all(store, { _tag: 'AddRole', name: key('other') })
      expect(userNow(auth, as('ann', store))).toEqual({ ...before, authRevision: auth.revision })
    }
  })

  it.each<readonly [string, ReadonlyArray<AuthChange>]>([
    ['has another password', [{ _tag: 'ChangePassword', name: ann, password: value }]],
    ['was deleted', [{ _tag: 'DeleteUser', name: ann }]],
    [
      'was deleted, and another one has its name',
      [
        { _tag: 'DeleteUser', name: ann },
        { _tag: 'AddUser', name: ann, password: value },
      ],
    ],
  ])('stays old if it %s', (_, changes) => {
    expect(userNow(all(enabled, ...changes).auth, before)).toBe(before)
  })

  it('of no request is none', () => {
    expect(userNow(enabled.auth, undefined)).toBeUndefined()
  })
})

describe('a change of users and roles', () => {
  it.each<readonly [AuthChange, string]>([
    [{ _tag: 'AddUser', name: key(''), password: null }, 'UserEmpty'],
    [{ _tag: 'AddUser', name: ann, password: null }, 'UserAlreadyExist'],
    [{ _tag: 'AddUser', name: key('n'.repeat(5_000)), password: null }, 'AuthTooLarge'],
    [{ _tag: 'DeleteUser', name: key('eve') }, 'UserNotFound'],
    [{ _tag: 'DeleteUser', name: root }, 'InvalidAuthMgmt'],
    [{ _tag: 'ChangePassword', name: key('eve'), password: value }, 'UserNotFound'],
    [{ _tag: 'GrantRole', user: ann, role: key('none') }, 'RoleNotFound'],
    [{ _tag: 'RevokeRole', user: ann, role: root }, 'RoleNotGranted'],
    [{ _tag: 'RevokeRole', user: root, role: root }, 'InvalidAuthMgmt'],
    [{ _tag: 'AddRole', name: key('') }, 'RoleEmpty'],
    [{ _tag: 'AddRole', name: key('b') }, 'RoleAlreadyExist'],
    [{ _tag: 'DeleteRole', name: key('none') }, 'RoleNotFound'],
    [{ _tag: 'GrantPermission', role: key('b'), permission: { range: everything, may: 'READ' } }, 'InvalidAuthMgmt'],
    [{ _tag: 'RevokePermission', role: key('b'), range: single(key('c')) }, 'PermissionNotGranted'],
  ])('%j is refused: %s', (how, reason) => {
    const { result, store } = step(enabled, change(how), as('root', enabled))
    expect(result).toEqual({ _tag: 'AuthRefused', reason })
    expect(store.auth).toBe(enabled.auth)
  })

  it('enables users only if root has its role', () => {
    const enable = change({ _tag: 'EnableAuth', tokenKey: value })
    expect(refusalOf(emptyStore(), enable)).toBe('RootUserNotExist')
    const bare = all(emptyStore(), { _tag: 'AddUser', name: root, password: null })
    expect(refusalOf(bare, enable)).toBe('RootRoleNotExist')
  })

  it('takes a deleted role from its users', () => {
    expect(all(enabled, { _tag: 'DeleteRole', name: key('b') }).auth.users.get(ann)?.roles).toEqual(['reader'])
  })

  it('grants a range once: the later right counts, and the ranges are in order', () => {
    const role = key('b')
    const [first, wider, rest, whole] = [single(key('b')), { start: key('b'), end: key('c') }, from(key('b')), from(key('a'))]
    const read = (range: KeyRange) => ({ range, may: 'READ' }) as const
    const granted = all(
      enabled,
      ...[rest, wider, whole, first].map((range): AuthChange => ({ _tag: 'GrantPermission', role, permission: read(range) })),
    )
    expect(granted.auth.roles.get(role)).toEqual([whole, first, wider, rest].map(read))
    const revoked = all(granted, { _tag: 'RevokePermission', role, range: rest })
    expect(revoked.auth.roles.get(role)).toEqual([whole, first, wider].map(read))
  })

  it('is in a snapshot', () => {
    expect(right(decodeSnapshot(encodeSnapshot(enabled))).auth).toEqual(enabled.auth)
  })
})
