import { bytes, choice, field, flag, message, type MessageOf, optional, repeated, text, whole } from '../protobuf.js'
import { header } from './kv.js'

/** `type`: 0 is to read, 1 to write, 2 both. */
const permission = message({
  type: field(1, choice('READ', 'WRITE', 'READWRITE'), 'permType'),
  key: field(2, bytes),
  rangeEnd: field(3, bytes),
})
export type Permission = MessageOf<typeof permission>

export const authStatusResponse = message({
  header: optional(1, header),
  enabled: field(2, flag),
  authRevision: field(3, whole, 'authRevision'),
})

export const passwordRequest = message({ name: field(1, text), password: field(2, text) })
export const authenticateResponse = message({ header: optional(1, header), token: field(2, text) })

export const userAddRequest = message({
  name: field(1, text),
  password: field(2, text),
  options: optional(3, message({ noPassword: field(1, flag) })),
})
/** The name of a user, or of a new role. */
export const nameRequest = message({ name: field(1, text) })
/** The name of a role that there is. JSON has another word for it. */
export const roleRequest = message({ name: field(1, text, 'role') })
export const grantRoleRequest = message({ user: field(1, text), role: field(2, text) })
export const revokeRoleRequest = message({ user: field(1, text, 'name'), role: field(2, text) })
export const userGetResponse = message({ header: optional(1, header), roles: repeated(2, text) })
export const userListResponse = message({ header: optional(1, header), names: repeated(2, text, 'users') })
export const roleListResponse = message({ header: optional(1, header), names: repeated(2, text, 'roles') })

export const roleGetResponse = message({ header: optional(1, header), permissions: repeated(2, permission, 'perm') })
export const grantPermissionRequest = message({ name: field(1, text), permission: optional(2, permission, 'perm') })
export const revokePermissionRequest = message({ role: field(1, text), key: field(2, bytes), rangeEnd: field(3, bytes) })
