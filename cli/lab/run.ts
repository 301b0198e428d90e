import type { SchedulerLike } from 'rxjs'
import { seeded } from '../../streams/testing/random.js'
import { realClock } from '../../streams/base/time/clock.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import type { Behaviour, LabMetrics } from './behaviour.js'
import type { Cluster, Running } from './cluster.js'
import { Transcript } from './transcript.js'
import { LabFailure, type Setting, type Subject } from './subject.js'

/** The result of one behaviour. */
export interface LabResult extends LabMetrics {
  readonly name: string
  readonly servers: number
  readonly ok: boolean
  /** The reason of a failure; null if it is ok. */
  readonly failure: string | null
  readonly warnings: ReadonlyArray<string>
}

export interface LabRunOptions {
  readonly seed: number
  readonly transcript?: Transcript
  readonly reportsCalls?: boolean
}

/** A behaviour that is running. */
interface Play {
  readonly result: Promise<LabResult>
  /** Ends it early, with a reason. */
  giveUp(error: unknown): void
}

/**
 * A breach in one sentence. Any other error is a mistake in the code that is judged, so its stack frames follow.
 */
export const reasonOf = (error: unknown): string => {
  // An error of another thread has lost its class.
  if (error instanceof Error && error.name === LabFailure.name) return error.message
  if (!(error instanceof Error)) return `something was thrown that is not an error: ${String(error)}`
  const frames = (error.stack ?? '').split('\n').filter((line) => /^\s+at /.test(line) && !/node:internal|\/dist\/cli\//.test(line))
  return [`${error.name}: ${error.message}`, ...frames.slice(0, maxFrames).map((frame) => frame.trim())].join('\n')
}

const maxFrames = 4

const begin = ({ name, servers, begin: setUp }: Behaviour, setting: Setting): Play => {
  const { scheduler } = setting
  const sinceMs = scheduler.now()
  let cluster: Cluster<Running> | null = null
  let end: (failure: string | null) => void = () => undefined
  const result = new Promise<LabResult>((resolve) => {
    end = (failure) => {
      const { requests: rpcs, bytes } = cluster?.network.counts() ?? { requests: 0, bytes: 0 }
      const seconds = (scheduler.now() - sinceMs) / 1_000
      const { commits = 0, warnings = [] } = cluster ?? {}
      resolve({ name, servers, seconds, rpcs, bytes, commits, ok: failure === null, failure, warnings })
    }
  })
  const giveUp = (error: unknown): void => {
    end(reasonOf(error))
    try {
      cluster?.end()
    } catch {
      // The first failure is the one that is reported.
    }
  }
  const attempt = (act: () => void): void => {
    try {
      act()
    } catch (error) {
      giveUp(error)
    }
  }
  attempt(() => {
    const begun = setUp(setting)
    cluster = begun.cluster
    const task = begun.cluster.fork(begun.script)
    task.onDone(() =>
      attempt(() => {
        begun.cluster.check()
        task.result()
        begun.cluster.end()
        end(null)
      }),
    )
  })
  return { result, giveUp }
}

const settingFor = (subject: Subject, scheduler: SchedulerLike, { seed, transcript, reportsCalls = false }: LabRunOptions): Setting => ({
  ...subject,
  scheduler,
  random: seeded(seed),
  transcript: transcript ?? Transcript.withCapacity(defaultTranscriptBytes),
  reportsCalls,
})

const defaultTranscriptBytes = 65_536

/**
 * A bound on the actions in a millisecond. Without delays, a cluster could exchange messages forever within one
 * millisecond. A burst of a thousand commands takes a tenth of the bound.
 */
const maxActionsPerMs = 200_000

/** All promises that can go on have gone on. */
const promisesDrained = (): Promise<void> => new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)))

/** The one of Node, also where timers are virtual. */
const { setImmediate: afterEvents } = globalThis

/** Resolves when Node has reported unhandled rejections. It does so only between two turns of its event loop. */
const errorsReported = (): Promise<void> => new Promise((resolve) => afterEvents(resolve))

/** Runs a behaviour in virtual time: the same seed gives the same result. Promises go on between two actions. */
export const runVirtually = async (
  behaviour: Behaviour,
  subject: Subject,
  { scheduler = new VirtualScheduler(), ...options }: LabRunOptions & { readonly scheduler?: VirtualScheduler },
): Promise<LabResult> => {
  const setting = settingFor(subject, scheduler, options)
  const play = begin(behaviour, setting)
  let isOver = false
  const over = play.result.finally(() => (isOver = true))
  let now = 0
  let actions = 0
  for (;;) {
    await promisesDrained()
    if (isOver) {
      await errorsReported()
      return over
    }
    setting.transcript.beat()
    try {
      if (!scheduler.step()) throw new LabFailure('it waits for something that never comes')
      if (scheduler.now() > now) {
        actions = 0
        await errorsReported()
      } else if (++actions > maxActionsPerMs) throw new LabFailure(`time stands still at ${now} ms: the servers go round in circles`)
      now = scheduler.now()
    } catch (error) {
      play.giveUp(error)
    }
  }
}

/** Runs a behaviour on the real clock. The seed fixes the random numbers, but not the order in which they are drawn. */
export const runReally = async (behaviour: Behaviour, subject: Subject, options: LabRunOptions): Promise<LabResult> => {
  const setting = settingFor(subject, realClock, options)
  const beat = setInterval(() => setting.transcript.beat(), beatMs)
  try {
    return await begin(behaviour, setting).result
  } finally {
    clearInterval(beat)
  }
}

const beatMs = 100
