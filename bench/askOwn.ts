import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { Running } from '../test/e2e/processes.js'
import type { ClientTask } from './ownClient.js'

/** What a client measured: answers per second, and how long they took. */
export interface Measured {
  readonly perSecond: number
  readonly medianMs: number
  readonly p99Ms: number
  readonly failed: number
}

export interface OwnMeasured extends Measured {
  /** The processor time that the client used. */
  readonly percentOfCore: number
}

/** Starts our own client in a process of its own. */
export const forkOwn = (urls: Iterable<string>): Running =>
  new Running(fork(fileURLToPath(new URL('ownClient.js', import.meta.url)), [[...urls].join()]))

export const askOwn = async ({ child }: Running, task: ClientTask): Promise<OwnMeasured> => {
  const answered = once(child, 'message') as Promise<[OwnMeasured]>
  child.send(task)
  return (await answered)[0]
}
