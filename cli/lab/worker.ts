import { format } from 'node:util'
import { parentPort, workerData } from 'node:worker_threads'
import { seeded } from '../../streams/testing/random.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { behaviours } from './behaviours.js'
import { isOurs, load } from './load.js'
import type { Order, Told } from './order.js'
import { reasonOf, runReally, runVirtually } from './run.js'
import { Story } from './transcript.js'
import type { Subject } from './subject.js'
import { enterVirtualTime } from './virtualTime.js'

/** A thread that judges, started by `inWorker`. */
const { runs, files, isReal, reportsCalls, memory } = workerData as Order & { readonly memory: SharedArrayBuffer }
const story = new Story(memory)
const tell = (told: Told): void => parentPort!.postMessage(told)

/** Code of ours takes the scheduler that it is given. Code of others may never have heard of one. */
const scheduler = isReal || isOurs(files) ? null : new VirtualScheduler()
// These are other dice than those of the network.
if (scheduler !== null) enterVirtualTime(scheduler, seeded(runs[0]!.seed + 2 ** 32))

/** What the code that is judged prints stands in the story, in virtual time with its time. */
const print = (...args: ReadonlyArray<unknown>): void => {
  const at = scheduler === null ? ' '.repeat(9) : `${String(scheduler.now()).padStart(6)} ms`
  for (const line of format(...args).split('\n')) story.add(`${at}  │ ${line}`)
}
Object.assign(console, { log: print, info: print, debug: print, warn: print, error: print })

const judge = async (subject: Subject): Promise<void> => {
  for (const { name, seed } of runs) {
    const behaviour = behaviours.find((known) => known.name === name)!
    const options = { seed, story, reportsCalls }
    story.clear()
    const result = isReal
      ? await runReally(behaviour, subject, options)
      : await runVirtually(behaviour, subject, { ...options, ...(scheduler === null ? {} : { scheduler }) })
    tell({ _tag: 'Ran', result, story: result.ok && !reportsCalls ? [] : story.lines })
  }
}

const subject = await load(files).catch((error: unknown) => tell({ _tag: 'Unusable', reason: reasonOf(error) }))
if (subject !== undefined) await judge(subject)
// Timers of the code that was judged may still run.
process.exit()
