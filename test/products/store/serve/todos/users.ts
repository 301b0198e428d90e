/** In place of your login. Real tokens come from a server that has checked a password, and never stand in a page. */
export const tokens: Readonly<Record<string, string>> = { Ann: 'demo-token-of-ann', Ben: 'demo-token-of-ben' }

export const userOf = (token: string | null): string | undefined => Object.keys(tokens).find((user) => tokens[user] === token)
