import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { BehaviorSubject, firstValueFrom, skip, timeout } from 'rxjs'
import { freePorts } from '../test/e2e/processes.js'
import { median } from './measure.js'

const withinMs = 30_000

/**
 * Kills the holder of a singleton with SIGKILL, again and again. Gives the times until another replica runs the job.
 */
export const jobFailover = async (kills: number): Promise<Readonly<Record<string, number>>> => {
  const folder = await mkdtemp(join(tmpdir(), 'rxraft-bench-'))
  const peers = (await freePorts(3)).map((port, n) => `n${n}=127.0.0.1:${port}`).join()
  const holder$ = new BehaviorSubject(-1)
  const ready = new Set<ChildProcess>()
  const start = (n: number): ChildProcess => {
    const child = fork(new URL('jobHolder.js', import.meta.url), [`n${n}`, peers, join(folder, `n${n}`)])
    return child.on('message', (message) => {
      if (message === 'holds') holder$.next(n)
      if (message === 'ready') ready.add(child)
    })
  }
  const children = [0, 1, 2].map(start)
  const allReady = async (): Promise<void> => {
    ready.clear()
    for (const end = performance.now() + withinMs; ready.size < 3 || holder$.value < 0;) {
      if (performance.now() > end) throw new Error(`the replicas are not ready within ${withinMs} ms`)
      for (const child of children) child.send('ready?')
      await pause(100)
    }
  }
  const times: number[] = []
  try {
    while (times.length < kills) {
      await allReady()
      const [killed, began] = [holder$.value, performance.now()]
      const ended = once(children[killed]!, 'exit')
      children[killed]!.kill('SIGKILL')
      await firstValueFrom(holder$.pipe(skip(1), timeout(withinMs)))
      times.push(Math.round(performance.now() - began))
      await ended
      children[killed] = start(killed)
    }
  } finally {
    for (const child of children) child.kill('SIGKILL')
    await rm(folder, { recursive: true, force: true, maxRetries: 10 })
  }
  return { median: median(times), worst: Math.max(...times) }
}
