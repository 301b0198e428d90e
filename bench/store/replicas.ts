import { fork } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts } from '../../test/e2e/processes.js'
import { inDirectory } from '../processes.js'
import { end, until } from './children.js'
import { ask } from './front.js'
import type { Usage } from './replica.js'

/** Three processes of the service on `openStore`. */
export interface Replicas {
  /** Those of HTTP. */
  readonly ports: ReadonlyArray<number>
  readonly usages: () => Promise<ReadonlyArray<Usage>>
  /** Kills a replica, and starts it again. Resolves with the seconds until it has answered a read. */
  restart(n: number): Promise<number>
  /** The same with an empty directory. Resolves with the seconds until it is ready, and votes. */
  wipe(n: number): Promise<number>
}

/** `program` is that of a replica. */
export const withReplicas = <A>(
  rows: number,
  use: (replicas: Replicas) => Promise<A>,
  program: string | URL = new URL('replica.js', import.meta.url),
): Promise<A> =>
  inDirectory(async (folder) => {
    const all = await freePorts(6)
    const [ports, peers] = [all.slice(3), all.slice(0, 3).map((port, n) => `n${n}=127.0.0.1:${port}`)]
    const dataOf = (n: number): string => join(folder, `n${n}`)
    const start = (n: number) => fork(program, [`n${n}`, peers.join(), dataOf(n), String(ports[n])])
    const children = [0, 1, 2].map(start)
    const votes = async (port: number): Promise<boolean> => (await ask<Usage>(port, 'usage')).isVoter
    const hasAll = async (port: number): Promise<boolean> => (await ask(port, 'size')) === rows
    const replicas: Replicas = {
      ports,
      usages: () => Promise.all(ports.map((port) => ask<Usage>(port, 'usage'))),
      restart: async (n) => {
        await end([children[n]!])
        children[n] = start(n)
        return until('a restarted replica reads', () => hasAll(ports[n]!))
      },
      wipe: async (n) => {
        await end([children[n]!])
        await rm(dataOf(n), { recursive: true })
        children[n] = start(n)
        return until('a wiped replica votes', async () => (await votes(ports[n]!)) && (await hasAll(ports[n]!)))
      },
    }
    try {
      for (const port of ports) await until('a replica votes', () => votes(port))
      await ask(ports[0]!, 'fill', rows)
      for (const port of ports) await until('a replica has all rows', () => hasAll(port))
      return await use(replicas)
    } finally {
      await end(children)
    }
  })
