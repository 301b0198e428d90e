import { either } from 'fp-ts'
import type * as t from 'io-ts'
import { text } from 'node:stream/consumers'
import { Token } from '../../streams/products/kv/json/userAnswers.js'
import { readText } from '../../streams/base/text/file.js'
import type { CommandCall } from '../command.js'
import { done, type CliOutcome, usage } from '../outcome.js'
import { asking, failed } from './asking.js'
import { decoded } from './memberLines.js'
import { passwordIn, passwordTyped } from './password.js'

type Settings = CommandCall['settings']

/** The settings with the token of `--user`, whose password is asked for. Without `--user` they stay as they are. */
export const loggedIn = async (settings: Settings, io: CommandCall['io']): Promise<either.Either<CliOutcome, Settings>> => {
  const { user: name, passwordFile, token: _, ...rest } = settings
  if (name === undefined) return either.right(settings)
  const password = await passwordOf(name, passwordFile, io)
  if (either.isLeft(password)) return password
  const body = Buffer.from(JSON.stringify({ name, password: password.right }))
  const question = { method: 'POST', path: '/v1/login', headers: {}, body, shownBy: null }
  const outcome = await asking(rest, question, settings.timeoutMs ?? 10_000, async (answer) => {
    const given = decoded(Token, await text(answer))
    return given === null ? failed(null, null) : done(given)
  })
  // Without users in force, everyone may do everything.
  if (outcome._tag === 'Refused' && outcome.reason === 'AuthNotEnabled') return either.right(rest)
  if (outcome._tag !== 'Done') return either.left(outcome)
  const { token } = outcome.details as t.TypeOf<typeof Token>
  return either.right({ ...rest, token })
}

const passwordOf = async (name: string, file: string | undefined, io: CommandCall['io']): Promise<either.Either<CliOutcome, string>> => {
  if (file !== undefined) return passwordIn(file, await readText(file))
  return io.stdin.isTTY
    ? passwordTyped(io, name)
    : either.left(usage('Usage', `there is no terminal to ask for the password of ${name}: name a file that has it (--password-file)`))
}
