import { isIP, isIPv6 } from 'node:net'
import { either } from 'fp-ts'
import { isNodeId, type NodeId } from '../../src/raft/ids.js'
import { Host, Port } from '../../src/raft/state/address.js'
import { hostName } from '../base/net/hostName.js'

/*
 * How people write servers, for the library and for the command: `NAME=HOST:PEER-PORT/HTTP-PORT`. All but the host may
 * be left out. Left: what is wrong, as the end of a sentence.
 */

/** A host, and the ports that were written. */
export interface WrittenAddress {
  readonly host: string
  readonly peerPort: number | undefined
  readonly httpPort: number | undefined
}

export interface WrittenPeer extends WrittenAddress {
  readonly id: NodeId
}

/** The entries of a list that has commas, spaces or line breaks between them. */
export const entriesOf = (text: string): ReadonlyArray<string> =>
  text
    .replaceAll(/\s*=\s*/g, '=')
    .split(/[\s,]+/)
    .filter(Boolean)

const notation = /^(?:\[([\da-f:.]+(?:%[\w.-]*)?)\]|([^:/[\]\s=,;"'<>]+))(?::(\d+)(?:\/(\d+))?)?$/i

/** Reads `10.0.0.1:7501/7401` or `[::1]`. */
export const writtenAddress = (text: string): either.Either<string, WrittenAddress> => {
  const [, inBrackets, plain, ...ports] = notation.exec(text.trim()) ?? []
  const host = inBrackets ?? hostName(plain ?? '')
  if (!Host.is(host)) return either.left(flawOf(text))
  const [peerPort, httpPort] = ports.map((port: string | undefined) => (port === undefined ? undefined : Number(port)))
  const isFit = [peerPort, httpPort].every((port) => port === undefined || Port.is(port))
  return isFit ? either.right({ host, peerPort, httpPort }) : either.left('a port is a number from 1 to 65535')
}

/** True for an IPv6 address without brackets, with or without its ports. */
const isBareIPv6 = (text: string): boolean => [text.trim(), text.trim().replace(/:[\d/]+$/, '')].some((host) => isIPv6(host))

const flawOf = (text: string): string => {
  if (text.includes('://')) return 'write it without a scheme such as http://'
  if (/["']/.test(text)) return 'write it without quotes'
  if (/[<>]/.test(text)) return 'write a real host, without < and >'
  if (/[=,;]/.test(text)) return 'write one server in each entry, or commas between them'
  if (isBareIPv6(text)) return 'an IPv6 address needs brackets, as in [::1]:7501'
  return 'write a host and a port, as in 10.0.0.1:7501'
}

/** Reads `n1=10.0.0.1:7501/7401`. Without a name, the host begins with it, as that of a pod does. */
export const writtenPeer = (text: string): either.Either<string, WrittenPeer> => {
  const at = text.indexOf('=')
  const address = writtenAddress(text.slice(at + 1))
  if (either.isLeft(address))
    return hasColonForEquals(text) ? either.left(`write = after the name, as in ${text.trim().replace(':', '=')}`) : address
  const { host } = address.right
  if (at === -1 && (isIP(host) !== 0 || host === 'localhost')) return either.left(`${host} needs a name, as in n1=${text.trim()}`)
  const id = at === -1 ? host.split('.')[0]!.toLowerCase() : text.slice(0, at).trim()
  return isNodeId(id) ? either.right({ id, ...address.right }) : either.left(unfitName(id))
}

const hasColonForEquals = (text: string): boolean => {
  const [, name, address = ''] = /^([^:]*):(.*)/.exec(text.trim()) ?? []
  return isNodeId(name) && !/^[\d/]*$/.test(address) && !isBareIPv6(text) && either.isRight(writtenAddress(address))
}

export const unfitName = (name: string): string => `the name ${JSON.stringify(name)} must match [a-z0-9][a-z0-9._-]{0,63}`
