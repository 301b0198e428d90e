/*
 * Whose commands a page sends. Tokens are opaque, so only a server knows the user of one. Guarantees:
 *
 *  1. a command that was made with an unchecked token goes out with another one only after a server has checked both;
 *  2. a page whose token is missing for a moment, as during a refresh, does not become a visitor.
 */

export type Token = string | null

export interface Login {
  /** The token of the last try. Undefined before the first one. */
  readonly token?: Token
  /** `First` ends with a welcome or with `renewToken`. `Renewing` waits for the token that this has asked for. */
  readonly phase: 'First' | 'Renewing' | 'Later'
  /** The token of the last welcome. */
  readonly welcomed?: Token | undefined
  /** The token that `renewToken` has found, if it is another one. If it names no user, that is a logout. */
  readonly renewed?: Token | undefined
  /** The tokens of pending commands that no server has checked yet. */
  readonly unchecked: ReadonlyArray<Token>
  /** The users of those that a server has checked. */
  readonly authors: ReadonlyArray<string | null>
  /** How many more welcomes without its user the page refuses. Undefined before the first of them. */
  readonly triesLeft?: number
}

export const firstLogin: Login = { phase: 'First', unchecked: [], authors: [] }

/** A program may get a new token for each try. Beyond this many, the page checks only the latest one. */
const maxUnchecked = 16

/** With the default backoff, these take about five seconds. */
const maxTries = 5

/** Commands from before the token went missing wait for about half a minute. */
const maxTriesWithCommands = 8

/** The page has a new command. */
export const noteCommand = (login: Login): Login => {
  const { token, welcomed, renewed, unchecked } = login
  const hasKnownUser = welcomed !== undefined && renewed === undefined
  const isMissing = token === undefined || (!token && renewed !== token)
  if (hasKnownUser || isMissing || unchecked.includes(token)) return login
  return { ...login, unchecked: [...unchecked.slice(0, maxUnchecked), token] }
}

/** The page has found the token for its next try. Commands from before the first token belong to that one. */
export const noteToken = (login: Login, token: Token, pending: number): Login => {
  const renewed = token === login.welcomed ? undefined : token
  const next: Login = login.phase === 'Renewing' ? { ...login, token, phase: 'Later', renewed } : { ...login, token }
  if (pending === 0) return { ...next, unchecked: [], authors: [] }
  return login.phase === 'First' && !login.token ? noteCommand(next) : next
}

/** A server has checked a former token. If that names no user, the author of its commands stays unknown. */
export const noteAuthor = (login: Login, token: Token, user: string | null): Login => ({
  ...login,
  unchecked: login.unchecked.filter((other) => other !== token),
  authors: [...login.authors, user],
})

interface WelcomedPage {
  readonly user: string | null
  /** True if its function `token` has found none, and no server has let it in. */
  readonly lacksFirstToken: boolean
  readonly pending: number
}

/**
 * How often the page still refuses a welcome that names no user. A page that may really be a visitor's does that once,
 * before its commands go out. Commands that come later add no tries, because a program may log out without
 * `renewToken`.
 */
export const countTries = ({ token, renewed, triesLeft }: Login, { user, lacksFirstToken, pending }: WelcomedPage): number => {
  if (token === renewed) return 0
  if (user === null) return triesLeft ?? Number(lacksFirstToken && pending > 0)
  return triesLeft ?? (pending > 0 ? maxTriesWithCommands : maxTries)
}
