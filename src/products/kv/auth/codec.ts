import type { KvReader, Writer } from '../bytes.js'
import { array, bytes, type Codec, flag, keyCodec, natural, nullable, oneOf, struct, tagged } from '../codec.js'
import type { Key } from '../../service/key.js'
import { keyRangeCodec } from '../keyCodec.js'
import { byRange } from './changes.js'
import type { AuthChange, AuthRefusal, Permission, RequestUser } from './commands.js'
import type { Auth, AuthUser } from './state.js'

/* The format of users and roles in the log and in snapshots. Codes and fields never change: see commandCodec.ts. */

const permissionCodec = struct<Permission>({ range: keyRangeCodec, may: oneOf('permission', ['READ', 'WRITE', 'READWRITE']) })

export const authChangeCodec = tagged<AuthChange>('change of users and roles', {
  EnableAuth: [0, { tokenKey: bytes }],
  DisableAuth: [1, {}],
  AddUser: [2, { name: keyCodec, password: nullable(bytes) }],
  DeleteUser: [3, { name: keyCodec }],
  ChangePassword: [4, { name: keyCodec, password: bytes }],
  GrantRole: [5, { user: keyCodec, role: keyCodec }],
  RevokeRole: [6, { user: keyCodec, role: keyCodec }],
  AddRole: [7, { name: keyCodec }],
  DeleteRole: [8, { name: keyCodec }],
  GrantPermission: [9, { role: keyCodec, permission: permissionCodec }],
  RevokePermission: [10, { role: keyCodec, range: keyRangeCodec }],
})

export const requestUserCodec = struct<RequestUser>({ name: keyCodec, authRevision: natural() })

export const authRefusalCodec = oneOf<AuthRefusal>('refusal', [
  'UserEmpty',
  'PermissionDenied',
  'AuthOldRevision',
  'RootUserNotExist',
  'RootRoleNotExist',
  'UserAlreadyExist',
  'UserNotFound',
  'RoleEmpty',
  'RoleAlreadyExist',
  'RoleNotFound',
  'RoleNotGranted',
  'PermissionNotGranted',
  'InvalidAuthMgmt',
  'AuthTooLarge',
])

/** Entries in order, each once. */
const sorted = <A>(entry: Codec<A>, isBefore: (a: A, b: A) => boolean): Codec<ReadonlyArray<A>> => {
  const entries = array(entry)
  return {
    write: entries.write,
    read: (reader) => {
      const all = entries.read(reader)
      if (all.some((one, i) => i > 0 && !isBefore(all[i - 1]!, one))) reader.fail('users, roles and permissions do not stand in order')
      return all
    },
  }
}

const named = <A>(codec: Codec<A>): Codec<ReadonlyMap<Key, A>> => {
  const entries = sorted<readonly [Key, A]>(
    {
      write: (writer: Writer, [name, entry]) => {
        keyCodec.write(writer, name)
        codec.write(writer, entry)
      },
      read: (reader: KvReader) => [keyCodec.read(reader), codec.read(reader)],
    },
    ([a], [b]) => a < b,
  )
  return { write: (writer, map) => entries.write(writer, [...map]), read: (reader) => new Map(entries.read(reader)) }
}

const userCodec = struct<AuthUser>({ password: nullable(bytes), since: natural(), roles: sorted(keyCodec, (a, b) => a < b) })

export const authCodec = struct<Auth>({
  isEnabled: flag,
  revision: natural(),
  tokenKey: bytes,
  users: named(userCodec),
  roles: named(sorted(permissionCodec, (a, b) => byRange(a, b) < 0)),
})
