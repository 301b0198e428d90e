import { type Client, ClientError, type ClientFailure, createClient } from '../../streams/kv.js'
import { groupEndpoint, transportTo } from '../../streams/products/kv/transport.js'
import { httpTransport } from '../../streams/node.js'
import { endpointOf, localPeers } from '../config/peer.js'
import type { Settings } from '../config/settings.js'
import { credentialsOf } from './credentials.js'
import { type CliFailure, type CliOutcome, refused, unknown } from '../outcome.js'

/** True if servers answer HTTPS. An endpoint with a scheme of its own is asked as it says. */
export const isSecure = ({ ca, cert }: Settings): boolean => ca !== undefined || cert !== undefined

/**
 * The servers to ask: the endpoints, otherwise the servers of the configured cluster, otherwise those of `rxraft
 * start`. With a group they are where that group answers.
 */
export const endpointsOf = (settings: Settings): ReadonlyArray<string> => {
  const { group } = settings
  return group === undefined ? urlsOf(settings) : urlsOf(settings).map((url) => groupEndpoint(url, group))
}

const urlsOf = (settings: Settings): ReadonlyArray<string> => {
  const { endpoints, peers, portBase = 7400 } = settings
  const scheme = isSecure(settings) ? 'https' : 'http'
  const addresses = endpoints ?? (peers ?? localPeers(portBase)).map(endpointOf)
  return addresses.map((address) => (address.includes('://') ? address : `${scheme}://${address}`))
}

/** Does `work` with a client and closes it afterwards. Turns the client's errors into outcomes. */
export const withClient = async (settings: Settings, work: (client: Client) => Promise<CliOutcome>): Promise<CliOutcome> => {
  const { timeoutMs, group } = settings
  const endpoints = urlsOf(settings)
  const transport = httpTransport({ tls: await credentialsOf(settings), token: settings.token ?? null })
  const client = createClient({
    transport: group === undefined ? transport : transportTo(group, transport),
    endpoints,
    ...(timeoutMs !== undefined && { timeoutMs }),
  })
  try {
    return await work(client)
  } catch (error) {
    if (error instanceof ClientError) return outcomeOf(error.reason, endpoints)
    throw error
  } finally {
    client.close()
  }
}

/** The outcome that decides the exit code: done, not done, or unknown. */
export const outcomeOf = (failure: ClientFailure, endpoints: ReadonlyArray<string>): CliFailure<'Refused' | 'Unknown'> => {
  switch (failure._tag) {
    case 'Refused':
      return refused(failure.refusal._tag, failure.message)
    case 'Unavailable':
      return refused(failure._tag, `${failure.message} Asked: ${endpoints.join(', ')}. \`rxraft status\` tells what each of them says.`)
    case 'Denied':
    case 'Overloaded':
    case 'Closed':
    case 'Aborted':
      return refused(failure._tag, failure.message)
    case 'Indeterminate':
      return unknown(failure._tag, failure.message)
  }
}
