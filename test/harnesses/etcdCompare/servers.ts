import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { filter, firstValueFrom, ReplaySubject } from 'rxjs'
import { commandVersion } from '../../../src/products/kv/versions.js'
import { stateMachineVersionOf } from '../../../src/raft/state/configuration.js'
import { type EtcdListening, kvEtcd } from '../../../streams/products/kv/etcd/kvEtcd.js'
import type { KvEtcdTuning } from '../../../streams/products/kv/etcd/options.js'
import { createKvServer } from '../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../streams/storage/memory/memoryStorage.js'
import { freePortBase } from '../../e2e/processes.js'

export interface Started {
  readonly port: number
  readonly stop: () => Promise<void>
}

/** True for an etcd before version 3.5. */
export const isOldAt = async (port: number): Promise<boolean> => {
  const { etcdserver } = (await (await fetch(`http://127.0.0.1:${port}/version`)).json()) as { readonly etcdserver: string }
  const [major, minor] = etcdserver.split('.').map(Number)
  return major! < 3 || (major === 3 && minor! < 5)
}

/** Starts a new etcd that keeps nothing. */
export const startEtcd = async (program: string): Promise<Started> => {
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-etcd-'))
  const base = await freePortBase(1)
  const [clients, peers] = [`http://127.0.0.1:${base + 1}`, `http://127.0.0.1:${base + 101}`]
  const options = {
    'data-dir': directory,
    'listen-client-urls': clients,
    'advertise-client-urls': clients,
    'listen-peer-urls': peers,
    'initial-advertise-peer-urls': peers,
    'initial-cluster': `default=${peers}`,
    'log-level': 'error',
    'unsafe-no-fsync': 'true',
  }
  const child = spawn(
    program,
    Object.entries(options).map(([name, value]) => `--${name}=${value}`),
    { stdio: 'ignore' },
  )
  const ended = once(child, 'exit')
  process.once('exit', () => child.kill('SIGKILL'))
  await Promise.race([isListening(base + 1), ended.then(() => Promise.reject(new Error(`${program} ended at once.`)))])
  const stop = async (): Promise<void> => {
    child.kill('SIGKILL')
    await ended
    await rm(directory, { recursive: true, force: true })
  }
  return { port: base + 1, stop }
}

const isListening = async (port: number): Promise<void> => {
  for (;;) {
    const socket = connect(port, '127.0.0.1')
    const isOpen = await once(socket, 'connect').then(
      () => true,
      () => false,
    )
    socket.destroy()
    if (isOpen) return
    await pause(50)
  }
}

/** Starts a server of this build, with all in memory. */
export const startOurs = async (tuning: Partial<KvEtcdTuning> = {}): Promise<Started> => {
  const server = createKvServer({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
  server.start()
  // A new cluster first agrees on which commands all of its servers know.
  await firstValueFrom(server.raft.configuration$.pipe(filter((agreed) => stateMachineVersionOf(agreed) === commandVersion)))
  const listening$ = new ReplaySubject<EtcdListening>(1)
  const serving = kvEtcd({ server, port: 0, ...tuning }).subscribe(listening$)
  const { port } = await firstValueFrom(listening$)
  return {
    port,
    stop: () => {
      serving.unsubscribe()
      server.raft.kill()
      return Promise.resolve()
    },
  }
}
