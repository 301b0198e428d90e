import { either } from 'fp-ts'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { isLoopback } from '../../streams/base/net/interfaces.js'
import { readText } from '../../streams/base/text/file.js'
import { isBucket, sinkAt } from '../archive/place.js'
import { textOption, wholeOption } from '../client/values.js'
import type { CommandCall } from '../command.js'
import { type CliOutcome, usage } from '../outcome.js'
import { secretIn } from '../server/secret.js'

export interface DashboardOptions {
  readonly host: string
  readonly port: number
  readonly hostNames: ReadonlyArray<string>
  readonly token: string
  readonly isTokenRandom: boolean
  readonly showsPayloads: boolean
  readonly archive: { readonly place: string; readonly history: string | undefined } | null
}

const mistake = (message: string): either.Either<CliOutcome, never> => either.left(usage('Usage', message))

/** Only flags open the dashboard to a network, because `RXRAFT_LISTEN` may be meant for a key/value server. */
export const optionsIn = async (call: CommandCall): Promise<either.Either<CliOutcome, DashboardOptions>> => {
  const { options, settings, io } = call
  const port = wholeOption(call, 'port', 7300, { min: 0, max: 65_535 })
  if (either.isLeft(port)) return port
  const host = textOption(call, 'listen')?.replace(/^\[|\]$/g, '') ?? '127.0.0.1'
  if (!isLoopback(host) && options['insecure'] !== true)
    return mistake(
      `At ${host} the token and all data would cross the network without TLS. Use an SSH tunnel or a proxy on this machine, or add --insecure.`,
    )
  const place = textOption(call, 'archive')
  const history = textOption(call, 'history') ?? undefined
  if (place === null && history !== undefined) return mistake('--history goes with --archive.')
  if (place !== null && !isBucket(place) && !existsSync(place))
    return mistake(`There is no directory ${place}. Give --archive the path or the URL that the replicas write to.`)
  if (place !== null) sinkAt(place, io.env) // It throws now if a bucket lacks its keys, and not at the first search.
  const file = textOption(call, 'tokenFile')
  const token = file === null ? either.right(randomBytes(24).toString('base64url')) : await tokenIn(file, call)
  if (either.isLeft(token)) return token
  return either.right({
    host,
    port: port.right,
    hostNames: settings.hostNames ?? [],
    token: token.right,
    isTokenRandom: file === null,
    showsPayloads: options['payloads'] === true,
    archive: place === null ? null : { place, history },
  })
}

const tokenIn = async (file: string, { settings, io }: CommandCall): Promise<either.Either<CliOutcome, string>> => {
  const text = await readText(file)
  if (either.isLeft(text)) return mistake(text.left)
  const token = text.right.trim()
  if (!/^[!-~]{16,1000}$/.test(token))
    return mistake(`${file} must hold one token of 16 to 1,000 ASCII characters, without spaces. Make one with \`openssl rand -hex 24\`.`)
  const secret = await secretIn(settings, io.env)
  if (either.isRight(secret) && secret.right?.includes(token) === true)
    return mistake(`${file} holds the cluster's secret, with which a reader could change all data. Give the dashboard a token of its own.`)
  return either.right(token)
}
