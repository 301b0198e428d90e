import { fork } from 'node:child_process'
import { join } from 'node:path'
import { freePorts } from '../../test/e2e/processes.js'
import { inDirectory } from '../processes.js'
import type { Condition, Serving } from './chatReplica.js'
import { end, until } from './children.js'
import { ask } from './front.js'

export interface Replica {
  readonly port: number
  readonly pagesPort: number
}

export const conditionOf = ({ port }: Replica): Promise<Condition> => ask<Condition>(port, 'condition')

export const leaderFirst = async (replicas: ReadonlyArray<Replica>): Promise<ReadonlyArray<Replica>> => {
  const leader = (await Promise.all(replicas.map(conditionOf))).findIndex(({ leads }) => leads)
  return replicas.map((_, n) => replicas[(leader + n) % replicas.length]!)
}

/** Runs three replicas of an empty chat, each in a process of its own. */
export const withChatReplicas = (serving: Serving, use: (replicas: ReadonlyArray<Replica>) => Promise<void>): Promise<void> =>
  inDirectory(async (folder) => {
    const free = await freePorts(9)
    const peers = [0, 1, 2].map((n) => `n${n}=127.0.0.1:${free[n]}`).join()
    const replicas = [0, 1, 2].map((n): Replica => ({ port: free[3 + n]!, pagesPort: free[6 + n]! }))
    const children = replicas.map(({ port, pagesPort }, n) =>
      fork(new URL('chatReplica.js', import.meta.url), [serving, `n${n}`, peers, join(folder, `n${n}`), String(port), String(pagesPort)]),
    )
    try {
      await until('all replicas are ready', async () => (await Promise.all(replicas.map(conditionOf))).every(({ isReady }) => isReady))
      await use(replicas)
    } finally {
      await end(children)
    }
  })
