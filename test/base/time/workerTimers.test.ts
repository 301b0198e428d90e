import { expect, it, jest } from '@jest/globals'
import { resolveObjectURL } from 'node:buffer'
import { runInNewContext } from 'node:vm'
import type { Subscription } from 'rxjs'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'

/** The timers of a page or of a worker. Their time moves by hand. */
const timers = () => {
  const time = new VirtualScheduler()
  return {
    setTimeout: (task: () => void, delayMs: number): Subscription => time.schedule(task, delayMs),
    clearTimeout: (timer?: Subscription): void => timer?.unsubscribe(),
    pass: (ms: number): void => time.runUntil(time.now() + ms),
    isSet: (): boolean => time.step(),
  }
}

/** A page whose workers run their program in a world of their own. `forbids`: its policy allows no worker. */
const page = async ({ forbids = false } = {}) => {
  const [own, workers] = [timers(), timers()]
  const started: Promise<void>[] = []
  class Worker {
    private readonly world = { ...workers, onmessage: (_: object): void => undefined, postMessage: (_: unknown): void => undefined }
    private readonly ready: Promise<void>
    constructor(url: string) {
      if (forbids) throw new Error('The policy of this page forbids it.')
      this.ready = resolveObjectURL(url)!
        .text()
        .then((program) => void runInNewContext(program, this.world))
      started.push(this.ready)
    }
    postMessage(data: unknown): void {
      void this.ready.then(() => this.world.onmessage({ data }))
    }
    addEventListener(_: string, listener: (event: object) => void): void {
      this.world.postMessage = (data) => listener({ data })
    }
  }
  const { setTimeout, clearTimeout } = own
  Object.assign(globalThis, { Worker, setTimeout, clearTimeout })
  jest.resetModules()
  const { startWorkerTimer } = await import('../../../streams/base/browser/workerTimers.js')
  /** The workers have read their messages. */
  const settled = async (): Promise<void> => {
    await Promise.all(started)
    await Promise.resolve()
  }
  return { own, workers, started, startWorkerTimer, settled }
}

it('a timer goes on while the page is hidden, and its own timers stand still', async () => {
  const { own, workers, started, startWorkerTimer, settled } = await page()
  const ran: string[] = []
  startWorkerTimer(() => ran.push('late'), 20)
  startWorkerTimer(() => ran.push('soon'), 10)
  await settled()
  workers.pass(9)
  expect(ran).toEqual([])
  workers.pass(1)
  expect(ran).toEqual(['soon'])
  workers.pass(10)
  expect(ran).toEqual(['soon', 'late'])
  own.pass(60_000)
  expect(ran).toEqual(['soon', 'late'])
  expect(started).toHaveLength(1)
})

it('a page that allows no worker has its own timers', async () => {
  const { own, startWorkerTimer } = await page({ forbids: true })
  const ran: string[] = []
  startWorkerTimer(() => ran.push('first'), 10)
  startWorkerTimer(() => ran.push('second'), 20)
  own.pass(10)
  expect(ran).toEqual(['first'])
  own.pass(10)
  expect(ran).toEqual(['first', 'second'])
})

it('a timer that was cancelled, or ran already, is set nowhere', async () => {
  const { own, workers, startWorkerTimer, settled } = await page()
  const ran: string[] = []
  const cancel = startWorkerTimer(() => ran.push('cancelled'), 10)
  startWorkerTimer(() => ran.push('run'), 5)
  await settled()
  own.pass(5)
  cancel()
  await settled()
  expect([own.isSet(), workers.isSet()]).toEqual([false, false])
  expect(ran).toEqual(['run'])
})

it('a timer that was cancelled does not run, even if the worker has told already that its time is up', async () => {
  const { workers, startWorkerTimer, settled } = await page()
  const ran: string[] = []
  const cancel = startWorkerTimer(() => ran.push('cancelled'), 10)
  await settled()
  cancel()
  workers.pass(10)
  expect(ran).toEqual([])
})
