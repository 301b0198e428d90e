import { either } from 'fp-ts'
import { readCredentials } from '../../streams/base/tls/credentialFiles.js'
import type { Credentials } from '../../streams/base/tls/credentials.js'
import { type CommandError } from '../commandError.js'
import type { Settings } from '../config/settings.js'

/** The certificates in the files that a client's settings name. Fails with a `CommandError` if they cannot be used. */
export const credentialsOf = async ({ peerCa, ca = peerCa, cert, key }: Settings): Promise<Partial<Credentials>> => {
  const files = { ...(ca !== undefined && { ca }), ...(cert !== undefined && { cert }), ...(key !== undefined && { key }) }
  const credentials = await readCredentials<Partial<Credentials>>(files)
  if (either.isRight(credentials)) return credentials.right
  const unusable: CommandError = { _tag: 'CredentialsUnusable', message: credentials.left }
  throw Object.assign(new Error(unusable.message), unusable)
}
