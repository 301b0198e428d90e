import { fork } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { freePorts } from '../../test/e2e/processes.js'
import { inDirectory } from '../processes.js'
import { table, tell } from '../report.js'
import { end, until } from './children.js'
import type { Condition } from './dueReplica.js'
import { ask } from './front.js'
import { type Load, load } from './load.js'
import { electionsBetween } from '../elections.js'

/* `due` on three processes, while so many rows wait for next year. */

type Figures = Record<string, number>
type Ports = ReadonlyArray<number>

const [timesSet, kills] = [100, 3]

export const dueSpeed = ({ rows: waiting }: { readonly rows: number }): Promise<Record<string, Figures>> =>
  inDirectory(async (folder) => {
    const free = await freePorts(6)
    const [ports, peers] = [free.slice(3), free.slice(0, 3).map((port, n) => `n${n}=127.0.0.1:${port}`)]
    const start = (n: number) =>
      fork(new URL('dueReplica.js', import.meta.url), [`n${n}`, peers.join(), join(folder, `n${n}`), String(ports[n])])
    const children = [0, 1, 2].map(start)
    const ready = () => until('all replicas are ready', async () => (await conditions(ports)).every(({ isReady }) => isReady))

    /** From the kill of the leader to the start of work that comes due just after it. */
    const failoverMs = async (): Promise<number> => {
      const leader = (await conditions(ports)).findIndex(({ leads }) => leads)
      const [other, at] = [ports[(leader + 1) % 3]!, Date.now() + 1_000]
      await ask(other, 'set', at)
      await pause(at - 10 - Date.now())
      const killedAt = Date.now()
      await end([children[leader]!])
      const startedAt = await ask<number>(other, 'startAfter', at)
      children[leader] = start(leader)
      await ready()
      await ask(ports[leader]!, 'work')
      return startedAt - killedAt
    }

    const all: Record<string, Figures> = {}
    const report = (title: string, figures: Figures): void => table(`store: ${title}`, (all[title] = figures), '')
    try {
      await ready()
      tell(`filling ${waiting.toLocaleString('en')} rows that wait`)
      await ask(ports[0]!, 'fillFuture', waiting)
      const due = Math.ceil(waiting / 10)
      report(`${due.toLocaleString('en')} rows are due at once`, await burst(ports, due))
      report('work starts after its time, in ms', await spread(timesSet, () => lateMs(ports[0]!)))
      report('work starts after kill -9 of the leader, in ms', await spread(kills, failoverMs))
      return all
    } finally {
      await end(children)
    }
  })

const conditions = (ports: Ports): Promise<Condition[]> => Promise.all(ports.map((port) => ask<Condition>(port, 'condition')))

/** The job begins with a backlog, as after an outage. A client at each replica sends other commands meanwhile. */
const burst = async (ports: Ports, rows: number): Promise<Figures> => {
  await ask(ports[0]!, 'fillPast', rows)
  const [before] = await conditions(ports)
  const begunAt = performance.now()
  for (const port of ports) await ask(port, 'work')
  const [loads, seen] = [[] as Load[], [] as Condition[]]
  const seconds = await until('no row is due', async () => {
    loads.push(await load({ ports, request: () => '/add', clients: 3, seconds: 1 }))
    seen.push(...(await conditions(ports)))
    return seen.at(-1)!.due === 0
  })
  return {
    seconds,
    'rows/s': Math.round((1_000 * rows) / (performance.now() - begunAt)),
    elections: electionsBetween(before!.term, seen.at(-1)!.term),
    'longest turn ms': Math.max(...seen.map(({ longestTurnMs }) => longestTurnMs)),
    'other commands, least /s': Math.min(...loads.map(({ perSecond }) => perSecond)),
    'other commands, worst p99 ms': Math.max(...loads.map(({ p99Ms }) => p99Ms)),
    'other commands, failed': loads.reduce((sum, { failed }) => sum + failed, 0),
  }
}

const lateMs = async (port: number): Promise<number> => {
  const at = Date.now() + 100
  await ask(port, 'set', at)
  return (await ask<number>(port, 'startAfter', at)) - at
}

const spread = async (count: number, measure: () => Promise<number>): Promise<Figures> => {
  const all: number[] = []
  while (all.length < count) all.push(await measure())
  return { median: all.toSorted((a, b) => a - b)[count >> 1]!, most: Math.max(...all) }
}
