import { format } from 'node:util'
import { parentPort, workerData } from 'node:worker_threads'
import { seeded } from '../../streams/testing/random.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { behaviours } from './behaviours.js'
import { isOurs, load } from './load.js'
import type { Order, WorkerMessage } from './order.js'
import { reasonOf, runReally, runVirtually } from './run.js'
import { Transcript } from './transcript.js'
import type { Subject } from './subject.js'
import { enterVirtualTime } from './virtualTime.js'

/** A thread that judges, started by `inWorker`. */
const { runs, files, isReal, reportsCalls, memory } = workerData as Order & { readonly memory: SharedArrayBuffer }
const transcript = new Transcript(memory)
const post = (message: WorkerMessage): void => parentPort!.postMessage(message)

/** Code of ours takes the scheduler that it is given. Code of others may never have heard of one. */
const scheduler = isReal || isOurs(files) ? null : new VirtualScheduler()
// This generator is separate from that of the network.
if (scheduler !== null) enterVirtualTime(scheduler, seeded(runs[0]!.seed + 2 ** 32))

/** What the judged code prints goes into the transcript, with the virtual time if there is one. */
const print = (...args: ReadonlyArray<unknown>): void => {
  const at = scheduler === null ? ' '.repeat(9) : `${String(scheduler.now()).padStart(6)} ms`
  for (const line of format(...args).split('\n')) transcript.add(`${at}  │ ${line}`)
}
Object.assign(console, { log: print, info: print, debug: print, warn: print, error: print })

const judge = async (subject: Subject): Promise<void> => {
  for (const { name, seed } of runs) {
    const behaviour = behaviours.find((known) => known.name === name)!
    const options = { seed, transcript, reportsCalls }
    transcript.clear()
    const result = isReal
      ? await runReally(behaviour, subject, options)
      : await runVirtually(behaviour, subject, { ...options, ...(scheduler === null ? {} : { scheduler }) })
    post({ _tag: 'Ran', result, transcript: result.ok && !reportsCalls ? [] : transcript.lines })
  }
}

const subject = await load(files).catch((error: unknown) => post({ _tag: 'Unusable', reason: reasonOf(error) }))
if (subject !== undefined) await judge(subject)
// Timers of the code that was judged may still run.
process.exit()
