/*
 * A server that admits visitors welcomes a page without its user if the token is missing or has expired. That may be a
 * logout, or only the moment in which the token is refreshed.
 */

/**
 * The number of such welcomes in a row. `Renewed`: the program has called `renewToken`, and no token was found since.
 * That is a logout.
 */
export type Login = number | 'Renewed'

/** With the default backoff, these take about five seconds. */
const maxMisses = 5

/** Pending commands wait longer, but not for ever: a program may log out without `renewToken`. */
const maxMissesWithCommands = 20

interface WelcomedPage {
  readonly user: string | null
  /** True if its function `token` has found none, and no server has let it in. */
  readonly lacksFirstToken: boolean
  readonly pending: number
}

/**
 * True if the page refuses such a welcome, and tries again. A page that may really be a visitor's tries once more,
 * before its commands go out.
 */
export const awaitsUser = (login: Login, { user, lacksFirstToken, pending }: WelcomedPage): login is number => {
  if (lacksFirstToken) return login === 0 && pending > 0
  return user !== null && login !== 'Renewed' && login < (pending > 0 ? maxMissesWithCommands : maxMisses)
}

/** The login after the page has asked for its token. */
export const noteToken = (login: Login, token: string | null): Login => (login === 'Renewed' && token ? 0 : login)
