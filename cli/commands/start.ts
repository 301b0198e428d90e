import { either } from 'fp-ts'
import { resolve } from 'node:path'
import { lastValueFrom } from 'rxjs'
import type { Command } from '../command.js'
import { localPeers } from '../config/peer.js'
import { ensureHomes, homeOf, serversIn } from '../server/directories.js'
import { etcdPortsOf, howToInstall, loadEtcd } from '../server/etcd.js'
import { host } from '../server/host.js'
import { tuningOf } from '../server/tuning.js'
import { refusedBy } from '../commandError.js'

/** `rxraft start`: n1, n2, n3 … in this process. */
export const start: Command = async ({ settings, json, io }) => {
  const { data = './data', portBase = 7400, cluster, hostNames, dashboard, shards } = settings
  const tuning = tuningOf(settings)
  if (either.isLeft(tuning)) return tuning.left
  const count = settings.servers ?? (await serversIn(data)) ?? 3
  const peers = localPeers(portBase, count)
  try {
    await lastValueFrom(ensureHomes(data, peers, cluster), { defaultValue: null })
  } catch (error) {
    return refusedBy(error)
  }
  const etcd = await loadEtcd()
  const setups = peers.map((self) => ({
    self,
    peers,
    hostNames,
    dashboard,
    cluster,
    shards,
    directory: homeOf(data, self.id),
    tuning: tuning.right,
    serversInProcess: count,
    state: settings.state,
    recorderBytes: settings.recorderBytes,
    etcd: etcd === null ? undefined : etcdPortsOf(etcd, [{ prefix: '', port: self.httpPort + 200 }], settings),
  }))
  const forEtcd =
    etcd === null ? `to serve clients of etcd: ${howToInstall}` : `clients of etcd at ports ${portBase + 201} to ${portBase + 200 + count}`
  const elsewhere = portBase === 7400 ? '' : ` --port-base ${portBase}`
  const hint = `${program()} put greeting hello${elsewhere}`
  return host({ title: `${count} servers, data in ${data}; ${forEtcd}`, hint, hasKeys: true, setups, json, log: settings.log, io })
}

/** In the package's own folder, npx would build it anew, while these servers run from it. */
const program = (): string => (process.argv[1] === resolve('bin/rxraft.js') ? 'node bin/rxraft.js' : 'npx rxraft')
