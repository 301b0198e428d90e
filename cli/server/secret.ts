import { either } from 'fp-ts'
import { readText } from '../../streams/base/text/file.js'
import { checkSecret } from '../../streams/base/tls/secret.js'
import type { Settings } from '../config/settings.js'
import type { Io } from '../io.js'
import { type CliOutcome, usage } from '../outcome.js'

/**
 * The text with the secrets between servers, from `--secret-file` or else from `RXRAFT_SECRET`. The secret is no
 * setting, so no flag has it, and no message about a setting quotes it. Throws `InvalidOption` if it is too short.
 */
export const secretIn = async ({ secretFile }: Settings, env: Io['env']): Promise<either.Either<CliOutcome, string | undefined>> => {
  const text = secretFile === undefined ? either.right(env['RXRAFT_SECRET'] || undefined) : await readText(secretFile)
  if (either.isLeft(text)) return either.left(usage('Configuration', text.left))
  if (text.right !== undefined) checkSecret(secretFile === undefined ? 'RXRAFT_SECRET' : '--secret-file', text.right)
  return text
}
