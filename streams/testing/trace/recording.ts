import { map, type OperatorFunction, take, toArray } from 'rxjs'
import { isObject } from '../../../src/records.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Server } from '../../../src/raft/state/server.js'
import { checkNames } from '../../../src/options/names.js'
import { known } from '../../../src/options/given.js'
import type { Inspection } from '../../loop/run.js'
import { checkLimits } from '../limit.js'
import { stateIn } from '../../replica/recorder/checkpoint.js'
import { hashStep } from '../simulate/hashStep.js'
import { TraceHash } from '../simulate/traceHash.js'
import { eventOf, serverOf } from './eventOf.js'
import type { TraceLine } from './line.js'
import { lineOf, lineWithLengths } from './lineOf.js'

/**
 * The trace of one server from its first `Started` on, or from a `Resumed`, which has its whole state. As NDJSON:
 * `toNdjson`, `fromNdjson`.
 */
export type Recording = ReadonlyArray<TraceLine>

/** The options of `record`. */
export interface RecordOptions {
  /** The most steps to keep, from the first on. Then the recording is complete. Default 100,000. */
  readonly maxSteps?: number
}

/**
 * The options of `replay` and `fork`.
 *
 * @example
 * const options: ReplayOptions = { step: immerStep }
 * replay(recording, options)._tag // 'Same': immer makes the same of each event
 */
export interface ReplayOptions {
  /** The rules. Default `checkedStep`. */
  readonly step?: typeof checkedStep
}

/** Every step had the recorded result. */
export interface Replayed {
  readonly _tag: 'Same'
  readonly steps: ReadonlyArray<Inspection>
}

/**
 * The step of this line (the first is 1) had another result. `why` describes the difference. `steps` are the steps
 * before it.
 */
export interface ReplayDiffers {
  readonly _tag: 'Differs'
  readonly line: number
  readonly why: string
  readonly steps: ReadonlyArray<Inspection>
}

/**
 * Gathers the steps of one server and emits them as one recording, when it stops or `maxSteps` is reached. Subscribe
 * before it starts.
 *
 * @example
 * import { writeFileSync } from 'node:fs'
 *
 * server.inspect$.pipe(record()).subscribe((recording) => writeFileSync('n1.ndjson', toNdjson(recording)))
 */
export const record = (options: RecordOptions = {}): OperatorFunction<Inspection, Recording> => {
  checkNames(options, ['maxSteps'])
  const { maxSteps = 100_000 } = options
  checkLimits({ maxSteps })
  return (step$) => step$.pipe(take(maxSteps), map(lineOf), toArray())
}

/**
 * Gives the recorded events to the real `step` again and compares each result with the recorded one: state, effects and
 * all. Throws `InvariantViolation` if a step breaks an invariant.
 *
 * @example
 * replay(recording) // { _tag: 'Same', steps: [{ at, event, before, after, effects }, …] }
 */
export const replay = (recording: Recording, options: ReplayOptions = {}): Replayed | ReplayDiffers => {
  const { step = checkedStep } = known(options, ['step'])
  const steps: Inspection[] = []
  let server: Server | null = null
  const hasLengths = recording[0]?.event._tag === 'Resumed'
  for (const [i, line] of recording.entries()) {
    if (line.event._tag === 'Resumed') {
      server = stateIn(line.event.checkpoint)
      continue
    }
    if (line.event._tag === 'Started') server = serverOf(line.id, line.event)
    const why: string | null = server?.id === line.id ? null : `no step of ${line.id} with Started comes before it`
    if (server === null || why !== null) return { _tag: 'Differs', line: i + 1, why: why!, steps }
    const inspection = stepped(step, server, eventOf(line.event), line.at)
    const differs = difference(line, hasLengths ? lineWithLengths(inspection) : lineOf(inspection), '')
    if (differs !== null) return { _tag: 'Differs', line: i + 1, why: differs, steps }
    steps.push(inspection)
    server = inspection.after
  }
  return { _tag: 'Same', steps }
}

/**
 * Repeats the steps of every server in a trace. Says in a sentence that all came out the same, or which did not. Null
 * if the trace does not begin with the state of each server.
 *
 * @internal
 */
export const repeated = (lines: ReadonlyArray<TraceLine>): string | null => {
  const ids = [...new Set(lines.map(({ id }) => id))]
  const recordings = ids.map((id) => lines.filter((line) => line.id === id))
  if (recordings.some(([first]) => first?.event._tag !== 'Resumed' && first?.event._tag !== 'Started')) return null
  const hash = new TraceHash()
  for (const [i, recording] of recordings.entries()) {
    const replayed = replay(recording)
    if (replayed._tag === 'Same') {
      for (const step of replayed.steps) hashStep(hash, step)
      continue
    }
    const resumed = recording.find(({ event }) => event._tag === 'Resumed')?.event
    const build = resumed?._tag === 'Resumed' && resumed.build !== '' ? ` It was made by rxraft ${resumed.build}: repeat it with that.` : ''
    return `Step ${replayed.line} of ${ids[i]} has another result here (${replayed.why}).${build}`
  }
  return `All ${lines.length.toLocaleString('en')} steps were repeated here, with the same results (hash ${hash.hex}).`
}

/**
 * Replays the first `k` steps of a recording, then gives other events to the server, and returns the steps that these
 * events make. They happen at the time of step `k`. Throws `RangeError` if the recording has fewer than `k` steps, or
 * cannot be replayed that far.
 *
 * @example
 * fork(recording, 3, [{ _tag: 'ElectionTimedOut', generation: 2 }]).at(-1)?.after.role._tag // 'Candidate'
 */
export const fork = (
  recording: Recording,
  k: number,
  events: Iterable<RaftEvent>,
  options: ReplayOptions = {},
): ReadonlyArray<Inspection> => {
  const { step = checkedStep } = known(options, ['step'])
  const last = k > recording.length ? undefined : replay(recording.slice(0, Math.max(0, k)), { step }).steps.at(-1)
  if (last === undefined) throw new RangeError(`the recording has ${recording.length} steps and does not replay to step ${k}`)
  const { at } = last
  let server = last.after
  return Array.from(events, (event) => {
    const inspection = stepped(step, server, event, at)
    server = inspection.after
    return inspection
  })
}

const stepped = (step: typeof checkedStep, before: Server, event: RaftEvent, at: number): Inspection => {
  const { server, effects } = step(before, event, at)
  return { at, event, before, after: server, effects }
}

/** The first difference between two values, as a sentence; null where they are equal. */
const difference = (recorded: unknown, now: unknown, path: string): string | null => {
  if (recorded === now) return null
  if (isObject(recorded) && isObject(now)) {
    for (const key of new Set([...Object.keys(recorded), ...Object.keys(now)])) {
      const within = difference(recorded[key], now[key], path === '' ? key : `${path}.${key}`)
      if (within !== null) return within
    }
    return null
  }
  return `${path} was ${JSON.stringify(recorded) ?? 'missing'} and is ${JSON.stringify(now) ?? 'missing'}`
}
