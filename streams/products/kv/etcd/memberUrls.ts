import { NodeId } from '../../../../src/raft/ids.js'
import { type Address, isAddress, Port } from '../../../../src/raft/state/address.js'
import type { ServerToAdd } from '../../../server/contract/membershipRequest.js'
import { originOf, urlAt as originUrl } from '../../../base/http/connector.js'
import { failure, other } from './status.js'

/** The URL of a server for its peers. Servers do not speak HTTP to each other, but etcd's clients expect a URL. */
export const urlAt = (address: Address): string => originUrl({ ...address, isSecure: false })

/**
 * The server that a client of etcd adds. Its URL also has what etcd learns later, when the new server starts: the name,
 * and the port where it answers HTTP: `http://n4@10.0.0.4:7501?client=7401`.
 */
export const newcomerIn = (urls: ReadonlyArray<string>): Exclude<ServerToAdd, string> & { readonly peerAddress: Address } => {
  const [url = ''] = urls
  if (urls.length !== 1 || !/^https?:/u.test(url) || !URL.canParse(url)) throw failure('BadPeerUrls')
  const { username: id, searchParams } = new URL(url)
  const { host, port } = originOf(url)
  if (!isAddress({ host, port })) throw failure('BadPeerUrls')
  if (!NodeId.is(id)) throw other('InvalidArgument', 'name the new server in its URL, as in http://n4@10.0.0.4:7501?client=7401')
  const client = searchParams.get('client')
  if (client === null) return { id, peerAddress: { host, port } }
  if (!Port.is(Number(client))) throw failure('BadPeerUrls')
  return { id, peerAddress: { host, port }, clientAddress: { host, port: Number(client) } }
}
