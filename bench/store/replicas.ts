import { fork } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { end, until } from './children.js'
import { ask } from './front.js'
import type { Usage } from './replica.js'
import type { Start, Started } from './service.js'

/** Three processes of the service on `openStore`. */
export interface Replicas extends Started {
  readonly usages: () => Promise<ReadonlyArray<Usage>>
  /** Kills a replica, and starts it again. Resolves with the seconds until it has answered a read. */
  restart(n: number): Promise<number>
  /** The same with an empty directory. Resolves with the seconds until it is ready, and votes. */
  wipe(n: number): Promise<number>
}

/** `program` is that of a replica. */
export const startReplicas =
  (program: string | URL = new URL('replica.js', import.meta.url), moreArgs: ReadonlyArray<string> = []): Start<Replicas> =>
  async ({ folder, ports: all, own }) => {
    const [ports, peers] = [all.slice(3), all.slice(0, 3).map((port, n) => `n${n}=127.0.0.1:${port}`)]
    const dataOf = (n: number): string => join(folder, `n${n}`)
    const start = (n: number) => own(fork(program, [`n${n}`, peers.join(), dataOf(n), String(ports[n]), ...moreArgs]))
    const children = [0, 1, 2].map(start)
    const votes = async (port: number): Promise<boolean> => (await ask<Usage>(port, 'usage')).isVoter
    const comeBack = async (n: number, isWiped: boolean): Promise<number> => {
      const port = ports[n]!
      const rows = await ask(port, 'size')
      await end([children[n]!])
      if (isWiped) await rm(dataOf(n), { recursive: true })
      children[n] = start(n)
      return until('a replica is back', async () => (!isWiped || (await votes(port))) && (await ask(port, 'size')) === rows)
    }
    for (const port of ports) await until('a replica votes', () => votes(port))
    return {
      ports,
      usages: () => Promise.all(ports.map((port) => ask<Usage>(port, 'usage'))),
      restart: (n) => comeBack(n, false),
      wipe: (n) => comeBack(n, true),
    }
  }
