import { Worker } from 'node:worker_threads'
import { Observable } from 'rxjs'
import { behaviours } from './behaviours.js'
import type { Order, LabRun, WorkerMessage } from './order.js'
import { type LabResult, reasonOf } from './run.js'
import { Transcript } from './transcript.js'
import { Unusable } from './unusable.js'

/** The result of a run, and its transcript. Only a failed run has one, unless all were asked for. */
export interface Report extends LabRun {
  readonly result: LabResult
  readonly transcript: ReadonlyArray<string>
}

const lookEveryMs = 250
/** The longest real time of one run. On the real clock, a behaviour itself ends after 120 s. */
const maxRunMs = 150_000
/** The time in which a thread must have loaded the code. */
const maxLoadMs = 20_000
const transcriptBytes = { short: 65_536, long: 64 * 1_024 * 1_024 } as const

/**
 * The time for which a worker has sent no heartbeat. It counts only while this process gets the processor, so that
 * a busy machine does not look like a loop without an end.
 */
class Silence {
  private beats = -1
  private at = performance.now()
  private cpu = process.cpuUsage()
  silentMs = 0
  ranMs = 0

  constructor(private readonly transcript: Transcript) {}

  look(): void {
    const [{ user, system }, now] = [process.cpuUsage(this.cpu), performance.now()]
    const passedMs = Math.min(now - this.at, (user + system) / 1_000)
    this.cpu = process.cpuUsage()
    this.ranMs += now - this.at
    this.at = now
    const { beats } = this.transcript
    this.silentMs = beats === this.beats ? this.silentMs + passedMs : 0
    this.beats = beats
  }
}

/**
 * Does the runs of `order` in a worker. A run that hangs ends after `deadlineMs` without a heartbeat, and another
 * worker goes on. Unsubscribing ends the worker. Fails with `Unusable`.
 */
export const inWorker = (order: Order, deadlineMs: number): Observable<Report> =>
  new Observable((subscriber) => {
    const { runs, reportsCalls } = order
    const transcript = Transcript.withCapacity(reportsCalls ? transcriptBytes.long : transcriptBytes.short)
    let done = 0
    // The worker is beside the bundle that this file is part of (tools/bundle.js).
    const worker = new Worker(new URL('./labWorker.js', import.meta.url), {
      workerData: { ...order, memory: transcript.memory },
      resourceLimits: { maxOldGenerationSizeMb: 1_024 },
    })

    /** Reports the failure of the current run, and lets another worker do the rest. */
    const giveUp = (failure: string): void => {
      stop()
      const run = runs[done]!
      const { servers } = behaviours.find(({ name }) => name === run.name)!
      const result = { name: run.name, servers, seconds: 0, rpcs: 0, bytes: 0, commits: 0, ok: false, failure, warnings: [] }
      subscriber.next({ ...run, result, transcript: transcript.lines })
      const rest = runs.slice(done + 1)
      if (rest.length === 0) subscriber.complete()
      else subscriber.add(inWorker({ ...order, runs: rest }, deadlineMs).subscribe(subscriber))
    }

    let silence = new Silence(transcript)
    const watch = setInterval(() => {
      silence.look()
      const limitMs = transcript.beats === 0 ? Math.max(deadlineMs, maxLoadMs) : deadlineMs
      if (silence.silentMs > limitMs)
        giveUp(`a loop without an end? For ${limitMs / 1_000} s there was no way back from ${transcript.inFlight}`)
      else if (silence.ranMs > maxRunMs) giveUp(`it takes longer than ${maxRunMs / 1_000} s of real time`)
    }, lookEveryMs)
    const stop = (): void => {
      clearInterval(watch)
      worker.removeAllListeners().on('error', () => undefined)
      void worker.terminate()
    }

    worker.on('message', (message: WorkerMessage) => {
      if (message._tag === 'Unusable') return subscriber.error(new Unusable(message.reason))
      subscriber.next({ ...runs[done]!, result: message.result, transcript: message.transcript })
      silence = new Silence(transcript)
      if (++done === runs.length) subscriber.complete()
    })
    // Uncaught errors and unhandled rejections arrive here.
    worker.on('error', (error) => giveUp(reasonOf(error)))
    worker.on('exit', () => {
      if (done < runs.length) giveUp('it ended its thread')
    })
    subscriber.add(stop)
  })
