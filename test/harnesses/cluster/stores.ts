import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { type KeyValueOutput, seeded } from '../../../streams/testing.js'
import { oneOf } from '../../../streams/testing/simulate/random.js'
import { bin, freePortBase, killAll } from '../../e2e/processes.js'
import { Clients } from './clients.js'
import { ask, type Protocol, type Reply } from './http.js'
import { ids, Replicas } from './replicas.js'
import type { Report, RunOptions } from './run.js'

type StoresOptions = Omit<RunOptions, 'replaced' | 'state' | 'protocol'> & { readonly rate?: number }

interface StoresReport extends Omit<Report, 'throughFollowers'> {
  /** The acknowledged commands among the operations. */
  readonly commands: number
  readonly wiped: number
}

/** A round has one kill of each kind. */
const kinds: ReadonlyArray<{ readonly whom: 'leader' | 'follower' | 'both' | 'all'; readonly isWiped?: true }> = [
  { whom: 'leader' },
  { whom: 'follower', isWiped: true },
  { whom: 'all' },
  { whom: 'follower' },
  { whom: 'leader', isWiped: true },
  { whom: 'both' },
]

/**
 * Kills three real replicas of `openStore`, while clients dispatch commands and read at all of them. Each answer is
 * checked. At the end, each replica must have every acknowledged command, and no command twice.
 */
export const runStores = async (options: StoresOptions): Promise<StoresReport> => {
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-stores-'))
  const begunAt = performance.now()
  const violations: string[] = []
  const replicas = new Replicas(directory, await freePortBase(), options.electionTimeoutMs, violations)
  const acknowledged = new Set<string>()
  const random = seeded(options.seed + 1)
  const done = { rounds: 0, kills: 0, wiped: 0 }
  try {
    await Promise.all(ids.map((id) => replicas.replace(id, bin)))
    // Without a known leader, the clients read at all replicas alike.
    const places = { all: ids.map((id) => replicas.urlOf(id)), leader: null }
    const clients = new Clients({ ...options, random: seeded(options.seed), places: () => places, protocol: overStore(acknowledged) })
    try {
      for (; clients.history.length < options.operations && violations.length === 0; done.rounds++) {
        for (const { whom, isWiped = false } of kinds) {
          // Other kills also strike while a replica catches up. Two empty directories at once would lose commands.
          await (isWiped ? replicas.until() : replicas.leader())
          await pause(options.killEveryMs * (0.5 + random()))
          const leader = await replicas.leader()
          const follower = oneOf(
            random,
            ids.filter((id) => id !== leader),
          )
          const killed = { leader: [leader], follower: [follower], both: [leader, follower], all: ids }[whom]
          await Promise.all(killed.map((id) => replicas.stop(id, 'SIGKILL', isWiped)))
          await pause(500 * random())
          for (const id of killed) replicas.start(id, bin)
          done.kills += killed.length
          if (isWiped) done.wiped++
          options.tell(`${clients.history.length} operations. Killed ${killed.join(' ')} (${whom}${isWiped ? ', wiped' : ''}).`)
        }
      }
      await replicas.until()
    } finally {
      clients.stop()
    }
    await clients.end()
    for (const id of ids) violations.push(...(await lostOrRepeated(replicas, id, acknowledged)))
    violations.push(...clients.violations())
    const { unknown, repeated } = clients.counts
    const [operations, seconds] = [clients.history.length - unknown, Math.round((performance.now() - begunAt) / 1_000)]
    return { operations, commands: acknowledged.size, unknown, repeated, ...done, seconds, violations }
  } finally {
    await killAll()
    await rm(directory, { recursive: true, force: true })
  }
}

/** The routes of replica.mjs. Each write has an id, which is added to `acknowledged` when the write is done. */
const overStore = (acknowledged: Set<string>): Protocol => {
  const call = async (url: string, route: string, argument: string): Promise<Reply> => {
    const reply = await ask(url, 'GET', `/${route}/${encodeURIComponent(argument)}`)
    return reply._tag === 'Done' ? { ...reply, value: JSON.parse(reply.value as string) as KeyValueOutput } : reply
  }
  let writes = 0
  return {
    hasAppends: true,
    read: (url, key) => call(url, 'get', key),
    write: async (url, key, input, idempotencyKey) => {
      const id = idempotencyKey ?? `${++writes}`
      const reply = await call(url, 'write', JSON.stringify({ ...input, id, key, mayRepeat: idempotencyKey !== undefined }))
      if (reply._tag === 'Done') acknowledged.add(id)
      return reply
    },
  }
}

/** Also finds the writes that no read could miss, because a later one has replaced their value. */
const lostOrRepeated = async (replicas: Replicas, id: string, acknowledged: ReadonlySet<string>): Promise<ReadonlyArray<string>> => {
  const times = await replicas.ask<Record<string, number>>(id, 'times')
  if (times === null) return [`${id} did not answer at the end`]
  const lost = [...acknowledged].filter((write) => !(write in times)).length
  const repeated = Object.values(times).filter((count) => count > 1).length
  return lost + repeated === 0 ? [] : [`${id} has lost ${lost} acknowledged commands, and applied ${repeated} twice`]
}
