import * as t from 'io-ts'

/* Answers about users and roles, as servers give them (docs/kv/http.md). */

export const Permission = t.intersection([
  t.type({ may: t.keyof({ read: null, write: null, readwrite: null }) }),
  t.partial({ key: t.string, prefix: t.string, start: t.string, end: t.string }),
])

export const Users = t.type({ users: t.readonlyArray(t.type({ name: t.string, roles: t.readonlyArray(t.string) })) })
export const Roles = t.type({ roles: t.readonlyArray(t.type({ name: t.string, permissions: t.readonlyArray(Permission) })) })
export const AuthStatus = t.type({ enabled: t.boolean, revision: t.number })
export const AuthChanged = t.type({ revision: t.number })
export const Token = t.type({ token: t.string })
