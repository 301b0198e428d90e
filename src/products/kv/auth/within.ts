import type { Key } from '../../service/key.js'
import type { Permission } from './commands.js'
import { type Auth, type AuthUser, root } from './state.js'

/** One of the things that `maxAuthEntries` counts, and the length of the names and keys in it. */
interface Entry {
  readonly of: AuthUser | ReadonlyArray<Permission> | Permission
  readonly size: number
}

/**
 * The users and roles that `fits` accepts: all, or all but the largest users, roles and permissions. The rest allows
 * nothing that `auth` forbids, since each entry only allows. The user `root` goes last.
 */
export const within = (auth: Auth, fits: (auth: Auth) => boolean): Auth => {
  if (fits(auth)) return auth
  const entries = entriesIn(auth).sort((a, b) => b.size - a.size)
  const withoutFirst = (count: number): Auth => without(auth, new Set(entries.slice(0, count).map(({ of }) => of)))
  let [tooFew, enough] = [0, entries.length]
  while (enough - tooFew > 1) {
    const count = (tooFew + enough) >> 1
    if (fits(withoutFirst(count))) enough = count
    else tooFew = count
  }
  const rest = withoutFirst(enough)
  // Without users, no token needs a key.
  return rest.users.size === 0 ? { ...rest, tokenKey: new Uint8Array(0) } : rest
}

const entriesIn = ({ users, roles }: Auth): Entry[] => [
  ...Array.from(users, ([name, user]) => ({
    of: user,
    size: name === root ? -1 : lengthOf([name, ...user.roles]) + (user.password?.length ?? 0),
  })),
  ...Array.from(roles, ([name, permissions]) => ({ of: permissions, size: name.length })),
  ...[...roles.values()].flat().map((of) => ({ of, size: of.range.start.length + (of.range.end?.length ?? 0) })),
]

const lengthOf = (names: ReadonlyArray<Key>): number => names.reduce((sum, { length }) => sum + length, 0)

const without = (auth: Auth, gone: ReadonlySet<Entry['of']>): Auth => ({
  ...auth,
  users: new Map([...auth.users].filter(([, user]) => !gone.has(user))),
  roles: new Map([...auth.roles].flatMap(([name, all]) => (gone.has(all) ? [] : [[name, all.filter((one) => !gone.has(one))] as const]))),
})
