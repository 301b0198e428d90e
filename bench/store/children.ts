import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'

/** Ends processes, and waits for that. */
export const end = async (children: ReadonlyArray<ChildProcess>, signal: NodeJS.Signals = 'SIGKILL'): Promise<void> => {
  const running = children.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null)
  await Promise.all(running.map((child) => (child.kill(signal), once(child, 'exit'))))
}

const withinMs = 180_000

/** Asks until the answer is true. A failure counts as false. Resolves with the seconds that it took. */
export const until = async (what: string, isSo: () => Promise<boolean>): Promise<number> => {
  const begunAt = performance.now()
  while (!(await isSo().catch(() => false))) {
    if (performance.now() - begunAt > withinMs) throw new Error(`not within ${withinMs} ms: ${what}`)
    await pause(100)
  }
  return Math.round((performance.now() - begunAt) / 100) / 10
}

const usPerTick = 10_000

/** The processor time that these processes and their children have used so far. It needs Linux. */
export const cpuUsOf = (processes: ReadonlyArray<ChildProcess>): number => {
  const pids = new Set(processes.map(({ pid }) => String(pid)))
  let ticks = 0
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    const [, parent = '', ...rest] = statOf(pid)
    // These four fields are its own time and that of its ended children, each in the program and in the kernel.
    if (pids.has(pid) || pids.has(parent)) for (const field of rest.slice(9, 13)) ticks += Number(field)
  }
  return usPerTick * ticks
}

/** The fields after the name of a process. One that has just ended has none. */
const statOf = (pid: string): ReadonlyArray<string> => {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'latin1').split(') ').at(-1)!.split(' ')
  } catch {
    return []
  }
}
