import { either } from 'fp-ts'
import { isLoopback } from '../../streams/base/net/interfaces.js'
import type { Command } from '../command.js'
import { inUrl } from '../config/peer.js'
import { placeOf } from '../server/autopilot.js'
import { tlsFilesOf } from '../server/credentials.js'
import { etcdPortsIn } from '../server/etcd.js'
import { host } from '../server/host.js'
import { secretIn } from '../server/secret.js'
import { usage } from '../outcome.js'
import { tuningOf } from '../server/tuning.js'

const mayJoin = usage(
  'Insecure',
  'With an autopilot, a server that joins gets all data, so --insecure is not enough. Give all servers the same secret ' +
    '(`openssl rand -hex 32`) in --secret-file or RXRAFT_SECRET, or certificates (--peer-ca, --peer-cert, --peer-key).',
)

/** `rxraft serve`: one server in this process. */
export const serve: Command = async ({ settings, options, json, io }) => {
  const membership = placeOf(settings)
  if (either.isLeft(membership)) return membership.left
  const { self, peers, directory, autopilot } = membership.right
  const { listen, etcdShards, lost = [] } = settings
  const shards = etcdShards === undefined ? settings.shards : [...(settings.shards ?? []), ...etcdShards.map(({ prefix }) => prefix)]
  const stranger = lost.find((name) => name === self.id || !peers.some(({ id }) => id === name))
  if (stranger !== undefined) return usage('Configuration', `--lost names other servers of --peers, not ${stranger}`)
  const secret = await secretIn(settings, io.env)
  if (either.isLeft(secret)) return secret.left
  const isNear = [listen ?? self.host, self.host, ...peers.map(({ host }) => host)].every(isLoopback)
  if (autopilot !== undefined && !isNear && secret.right === undefined && settings.peerCert === undefined) return mayJoin
  const tls = tlsFilesOf(settings, listen ?? self.host, secret.right !== undefined)
  if (either.isLeft(tls)) return tls.left
  const tuning = tuningOf(settings)
  if (either.isLeft(tuning)) return tuning.left
  const etcd = await etcdPortsIn(settings)
  if (either.isLeft(etcd)) return etcd.left
  const etcdPorts = etcd.right?.ports.map(({ prefix, port }) => (prefix === '' ? `${port}` : `${port} (${prefix})`))
  const forEtcd = etcdPorts === undefined ? '' : `, clients of etcd at port ${etcdPorts.join(', ')}`
  const title = `${self.id}, data in ${directory}${forEtcd}`
  const caFlag = tls.right.clientTls?.ca === undefined ? '' : ` --ca ${tls.right.clientTls.ca}`
  const hint = `npx rxraft put greeting hello --endpoints ${inUrl(self.host)}:${self.httpPort}${caFlag}`
  const setup = {
    ...settings,
    ...membership.right,
    autopilot,
    secret: secret.right,
    shards,
    etcd: etcd.right,
    ...tls.right,
    tuning: { ...tuning.right, lost },
    disableAuth: options['disableAuth'] === true,
  }
  return host({ title, hint, setups: [setup], json, log: settings.log, io })
}
