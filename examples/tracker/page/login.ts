/* A placeholder for your login: see `authenticate`. Each tab has its own, so that you can try two users. */

const sessionMs = 8 * 3_600_000

export const token = (): string | null => sessionStorage.getItem('token')

export const user = token()?.split(':')[0] ?? ''

export const hasExpired = (): boolean => Number(token()?.split(':')[1]) <= Date.now()

export const logIn = (name: string): void => sessionStorage.setItem('token', `${name}:${Date.now() + sessionMs}`)

/** The drafts and the notices of the user go with their token. */
export const forgetLogin = (): void => sessionStorage.clear()
