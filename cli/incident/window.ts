import type { Send } from '../../src/raft/effect.js'
import type { NodeId } from '../../src/raft/ids.js'
import type { Inspection } from '../../streams/loop/run.js'
import { repeat } from '../../streams/replica/recorder/recorded.js'
import type { TraceLine } from '../../streams/testing/trace/line.js'
import { lineWithLengths, resumedLine } from '../../streams/testing/trace/lineOf.js'
import { nameOf, runOf } from './clocks.js'
import { followsOn } from './pauses.js'
import type { Part } from './rings.js'

/** A step in the common time of all servers. */
export interface WindowStep {
  readonly at: number
  readonly step: Inspection
  /** The line that begins a recording: at the first step of a run here, and after a pause of the recorder. */
  readonly first: TraceLine | null
  /** The sender of a message, if the recording lacks the step that sent it. */
  readonly missed: NodeId | null
}

export interface Window {
  readonly from: number
  readonly until: number
}

/** The steps of all servers in a window, each after the step that it follows from. */
export const stepsWithin = (
  parts: ReadonlyArray<Part>,
  offsets: ReadonlyMap<string, number>,
  { from, until }: Window,
): ReadonlyArray<WindowStep> => {
  const runs = new Map<string, WindowStep[]>()
  for (const part of parts) {
    const run = runOf(part)
    const offset = offsets.get(run) ?? 0
    const later = parts.find((other) => runOf(other) === run && other.at > part.at)
    if (part.at + offset > until || (later !== undefined && later.at + offset < from)) continue
    const steps = runs.get(run) ?? []
    runs.set(run, steps)
    repeat(part.file, (step) => {
      const at = step.at + offset
      if (at < from || at > until) return
      const last = steps.at(-1)?.step
      const begins = last === undefined || !followsOn(last, step)
      const first = begins ? resumedLine(step.before, step.at, { build: part.build, wallMs: at }) : null
      steps.push({ at, step, first, missed: null })
    })
  }
  return inOrder([...runs.values()])
}

/** Merges by time, but a message is received after it was sent: clocks are only compared to a millisecond. */
const inOrder = (runs: ReadonlyArray<ReadonlyArray<WindowStep>>): ReadonlyArray<WindowStep> => {
  const queues = runs.map((steps) => ({ steps, next: 0, waiting: [] as Send[] }))
  const toSend = new Set(runs.flatMap((steps) => steps.flatMap(({ step }) => sendsOf(step).map(({ message }) => nameOf(message)))))
  const known = new Set(toSend)
  const merged: WindowStep[] = []
  for (;;) {
    const heads = queues.filter(({ steps, next }) => next < steps.length).sort((a, b) => a.steps[a.next]!.at - b.steps[b.next]!.at)
    const [earliest] = heads
    if (earliest === undefined) return merged
    const isSent = ({ event }: Inspection): boolean => event._tag !== 'Received' || !toSend.has(nameOf(event.message))
    const isKnown = ({ event }: Inspection): boolean => event._tag !== 'Received' || known.has(nameOf(event.message))
    const queue = heads.find(({ steps, next }) => isSent(steps[next]!.step)) ?? earliest
    const taken = queue.steps[queue.next++]!
    const { event } = taken.step
    const missed = event._tag === 'Received' && !(isSent(taken.step) && isKnown(taken.step)) ? event.message.from : null
    merged.push({ ...taken, missed })
    const { acknowledged } = taken.step.after.writeProgress
    const sends = [...queue.waiting, ...sendsOf(taken.step)]
    queue.waiting = sends.filter(({ after }) => after !== null && after > acknowledged)
    for (const { message, after } of sends) if (after === null || after <= acknowledged) toSend.delete(nameOf(message))
  }
}

const sendsOf = ({ effects }: Inspection): ReadonlyArray<Send> => effects.filter((effect): effect is Send => effect._tag === 'Send')

/** The steps as a trace, which the playground opens. */
export const linesOf = (steps: ReadonlyArray<WindowStep>): ReadonlyArray<TraceLine> =>
  steps.flatMap(({ step, first }) => (first === null ? [lineWithLengths(step)] : [first, lineWithLengths(step)]))
