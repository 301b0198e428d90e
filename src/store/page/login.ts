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

/** True if the page refuses such a welcome, and tries again. Only a logout drops pending commands. */
export const keepsUser = (login: Login, pending: number): login is number => login !== 'Renewed' && (pending > 0 || login < maxMisses)

/** The login after the page has asked for its token. */
export const noteToken = (login: Login, token: string | null): Login => (login === 'Renewed' && token ? 0 : login)
