import { userName } from './box.ts'

/* In place of your login: here a token is the user's name, so anyone can be anyone. Verify a real token in `userOf`. */

export const tokenOf = (user: string): string => encodeURIComponent(user)

export const userOf = (token: string | null): string | undefined => {
  try {
    return userName.parse(decodeURIComponent(token ?? ''))
  } catch {
    return undefined
  }
}
