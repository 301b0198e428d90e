import type { Check } from '../options/checks.js'
import { InvalidOption } from '../options/invalidOption.js'

/** A recorded handshake lets an attacker try secrets offline. So a secret must be too long to guess. */
const minSecretLength = 32

/** Never shows the value. */
export const checkSecret: Check = (name, value) => {
  const secrets: ReadonlyArray<unknown> = [value].flat()
  if (secrets.length === 0 || !secrets.every((secret) => typeof secret === 'string' && secret.trim().length >= minSecretLength))
    throw new InvalidOption(name, `must be a random text of at least ${minSecretLength} characters: make one with \`openssl rand -hex 32\``)
}
