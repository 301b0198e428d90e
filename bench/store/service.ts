import type { ChildProcess } from 'node:child_process'
import { chmodSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { freePorts } from '../../test/e2e/processes.js'
import { inDirectory } from '../processes.js'
import { tell } from '../report.js'
import { openingBalance, type Sums } from './account.js'
import { cpuUsOf, end, until } from './children.js'
import { ask } from './front.js'
import { type Load, load } from './load.js'
import { isWrite, type Request } from './workloads.js'

/** What a system gets for its processes. */
export interface Site {
  readonly folder: string
  /** Six free ports. */
  readonly ports: ReadonlyArray<number>
  /** Gives the process back. It counts for the processor time of the system, and gets `signal` in the end. */
  readonly own: (child: ChildProcess, signal?: NodeJS.Signals) => ChildProcess
}

/** What all systems have in common: the ports of HTTP. */
export interface Started {
  readonly ports: ReadonlyArray<number>
  /** It gets no more rows than these, whatever the others get. */
  readonly maxRows?: number
}

/** Starts the processes of a system, and resolves when they take writes. */
export type Start<S extends Started = Started> = (site: Site) => Promise<S>

/** One measurement. */
export interface Turn extends Load {
  /** The processor time of a request in all processes of the system, with the work that it left for later. */
  readonly cpuUs: number
}

/** A system with its accounts. */
export type Service<S extends Started = Started> = S & {
  readonly name: string
  readonly rows: number
  /** Resolves when the system is idle again, so that the next turn has the machine for itself. */
  readonly turn: (request: Request, clients: number, seconds: number) => Promise<Turn>
}

const portsEach = 6

/** Starts and fills these systems, and runs `use`. Then it throws unless each has stored what it has acknowledged. */
export const withServices = <S extends Started, A>(
  starts: Readonly<Record<string, Start<S>>>,
  rows: number,
  use: (services: ReadonlyArray<Service<S>>) => Promise<A>,
): Promise<A> => {
  if (rows < 2) throw new Error('A transfer needs two accounts. Give --rows 2 or more.')
  return inDirectory(async (top) => {
    // PostgreSQL may run as another user.
    chmodSync(top, 0o755)
    const free = await freePorts(portsEach * Object.keys(starts).length)
    const signals = new Map<ChildProcess, NodeJS.Signals>()
    const running: Array<Running<S>> = []
    try {
      for (const [name, start] of Object.entries(starts)) {
        const folder = join(top, name)
        mkdirSync(folder)
        const processes: ChildProcess[] = []
        const own: Site['own'] = (child, signal = 'SIGKILL') => (processes.push(child), signals.set(child, signal), child)
        const started = await start({ folder, ports: free.slice(portsEach * running.length).slice(0, portsEach), own })
        running.push(runningOf(name, started, processes, Math.min(rows, started.maxRows ?? rows)))
      }
      tell(`filling ${rows.toLocaleString('en')} rows`)
      await Promise.all(running.map(({ fill }) => fill()))
      const result = await use(running.map(({ service }) => service))
      await Promise.all(running.map(({ check }) => check()))
      tell('the stored sums are right')
      return result
    } finally {
      for (const [child, signal] of signals) await end([child], signal)
    }
  })
}

interface Running<S extends Started> {
  readonly service: Service<S>
  readonly fill: () => Promise<void>
  readonly check: () => Promise<void>
}

const runningOf = <S extends Started>(name: string, started: S, processes: ReadonlyArray<ChildProcess>, rows: number): Running<S> => {
  const { ports } = started
  let [sent, failed] = [0, 0]
  const turn: Service['turn'] = async (draw, clients, seconds) => {
    const request = (): string => {
      const path = draw()
      if (isWrite(path)) sent++
      return path
    }
    const before = cpuUsOf(processes)
    const done = await load({ ports, request, clients, seconds })
    failed += done.failed
    return { ...done, cpuUs: Math.round(((await cpuUsWhenIdle(processes)) - before) / done.answered) }
  }
  return {
    service: { ...started, name, rows, turn },
    fill: async () => {
      await ask(ports[0]!, 'fill', rows)
      for (const port of ports) await until(`${name} has all rows`, async () => (await ask(port, 'size')) === rows)
      await cpuUsWhenIdle(processes)
    },
    check: async () => {
      const { money, writes } = await ask<Sums>(ports[0]!, 'sums')
      if (money !== rows * openingBalance) throw new Error(`${name} began with ${rows * openingBalance} in all accounts, and has ${money}`)
      // A write that has failed may be stored.
      if (writes > sent || writes < sent - failed)
        throw new Error(`${name} has stored ${writes} of ${sent} writes, and ${failed} have failed`)
    },
  }
}

/** A system is idle if it uses at most so much of a core during a pause. The wait for that has a limit. */
const idle = { share: 0.2, pauseMs: 150, withinMs: 30_000 }

/** Waits for the end of snapshots and vacuums. */
const cpuUsWhenIdle = async (processes: ReadonlyArray<ChildProcess>): Promise<number> => {
  for (let [before, waitedMs] = [cpuUsOf(processes), 0]; ; waitedMs += idle.pauseMs) {
    await pause(idle.pauseMs)
    const now = cpuUsOf(processes)
    if (now - before <= 1_000 * idle.share * idle.pauseMs || waitedMs > idle.withinMs) return now
    before = now
  }
}
