import { randomBytes } from 'node:crypto'
import { type TcpHooks, type TcpNetworkOptions, tcpSettings } from '../../network/tcp/options.js'
import { type TcpNetwork, tcpNetworkOf } from '../../network/tcp/tcpNetwork.js'

/** A port without peers, for the command line of a replica that has no TCP otherwise. Throws `InvalidOption`. */
export const adminPort = (
  options: Pick<TcpNetworkOptions, 'id' | 'clusterId' | 'listen' | 'secret' | 'tls' | 'scheduler'>,
  admitAdmin: TcpHooks['admitAdmin'],
): TcpNetwork => tcpNetworkOf({ ...tcpSettings({ ...options, incarnation: randomBytes(16).toString('hex'), peers: {} }), admitAdmin })
