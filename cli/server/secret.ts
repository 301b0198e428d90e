import { either } from 'fp-ts'
import { readText } from '../../streams/base/text/file.js'
import { checkSecret } from '../../streams/base/tls/secret.js'
import type { Settings } from '../config/settings.js'
import type { Io } from '../io.js'
import { type Outcome, usage } from '../outcome.js'

/**
 * The secrets between servers, one in each line of `--secret-file` or else of `RXRAFT_SECRET`. The secret is no
 * setting, so no flag has it, and no message about a setting quotes it. Throws `InvalidOption` if one is too short.
 */
export const secretIn = async (
  { secretFile }: Settings,
  env: Io['env'],
): Promise<either.Either<Outcome, ReadonlyArray<string> | undefined>> => {
  const text = secretFile === undefined ? either.right(env['RXRAFT_SECRET'] || undefined) : await readText(secretFile)
  if (either.isLeft(text)) return either.left(usage('Configuration', text.left))
  const secrets = text.right
    ?.split(/[\r\n]/)
    .map((line) => line.trim())
    .filter((line) => line !== '')
  if (secrets !== undefined) checkSecret(secretFile === undefined ? 'RXRAFT_SECRET' : '--secret-file', secrets)
  return either.right(secrets)
}
