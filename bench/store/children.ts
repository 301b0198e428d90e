import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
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
