import * as t from 'io-ts'
import { asyncScheduler, firstValueFrom, from, NEVER } from 'rxjs'
import { done as printed } from '../../../../cli/outcome.js'
import { ask } from '../../../../cli/replicas/ask.js'
import { Timeouts } from '../../../../cli/replicas/timeouts.js'
import { nodeId } from '../../../../src/raft/ids.js'
import { secretsIn } from '../../../../streams/base/tls/secret.js'
import { accessOf, denialOf } from '../../../../streams/replica/admin/access.js'
import { unknown } from '../../../../streams/replica/admin/protocol.js'
import { serveAdmin } from '../../../../streams/replica/admin/serve.js'
import { tcpSettings } from '../../../../streams/network/tcp/options.js'
import { secretSockets } from '../../../../streams/network/tcp/secretSockets.js'
import { plainSockets, type Sockets } from '../../../../streams/network/tcp/sockets.js'
import { tcpNetworkOf } from '../../../../streams/network/tcp/tcpNetwork.js'
import { findings, type Scenario } from './scenario.js'

const [id, secret] = [nodeId('n1'), 's'.repeat(32)]
const members = { voters: [id], learners: [] }
const holding = (text: string): Sockets => secretSockets(secretsIn('secret', text))

/** How often a port with the secret takes one dispatch, whose outcome it does not learn. The caller names it twice. */
const timesTaken = async (sockets: Sockets): Promise<number> => {
  let times = 0
  const Dispatch = () => unknown(`Try ${++times} has lost its leader.`)
  const admitAdmin = serveAdmin({
    welcome: { id, cluster: 'shop' },
    access: () => accessOf({ id, secret }, members),
    answers: { Dispatch },
    events: { holds: () => undefined },
    scheduler: asyncScheduler,
  })
  const settings = tcpSettings({
    id,
    clusterId: 'shop',
    incarnation: 'a'.repeat(32),
    listen: { host: '127.0.0.1', port: 0 },
    peers: {},
    secret,
  })
  const network = tcpNetworkOf({ ...settings, admitAdmin })
  const listening = from(network(NEVER)).subscribe()
  const replica = { id, address: await firstValueFrom(network.listening$) }
  const request = { _tag: 'Dispatch', type: 'till/paid', payload: null, user: null } as const
  const cluster = { replicas: [replica, replica], sockets, name: undefined, timeouts: new Timeouts(undefined, 1) }
  await ask(cluster, { request, timeoutMs: null, result: t.unknown, onResult: () => printed({}) })
  listening.unsubscribe()
  return times
}

/** The command line at the port of a replica. All seeds are the same. */
export const commandLine: Scenario = {
  name: 'command line',
  checks: ['command line'],
  run: async () => {
    const { say, violations } = findings()
    const wrongs = {
      'a caller without the secret is answered': (await timesTaken(plainSockets)) > 0,
      'a caller with another secret is answered': (await timesTaken(holding('x'.repeat(32)))) > 0,
      'a dispatch is sent twice': (await timesTaken(holding(secret))) > 1,
      'an open port answers another machine': denialOf(accessOf({ id }, members), '192.0.2.1', () => true) === null,
      'a certificate that names no member is answered': denialOf({ id, isProtected: true, members: [id] }, '::1', () => false) === null,
    }
    for (const [why, isSo] of Object.entries(wrongs)) if (isSo) say('command line', why)
    return violations()
  },
}
