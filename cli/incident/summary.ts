import { membersOf } from '../../src/raft/state/configuration.js'
import type { Inspection } from '../../streams/loop/run.js'
import { repeat } from '../../streams/replica/recorder/recorded.js'
import { Clocks, runOf } from './clocks.js'
import { type Fact, factsIn } from './facts.js'
import { followsOn } from './pauses.js'
import type { Part } from './rings.js'
import { factOf, withoutEffectsOfStalls } from './stalls.js'
import type { Happened, TimelineRun } from './timeline.js'

/** A server that runs makes a step at least at each heartbeat and each election timeout. */
const gapMs = 250

/** What all recorded steps say. */
export interface IncidentSummary {
  readonly happened: ReadonlyArray<Happened>
  readonly runs: ReadonlyArray<TimelineRun>
  /** For each process, what must be added to its time to get the common one. */
  readonly offsets: ReadonlyMap<string, number>
  readonly warnings: ReadonlyArray<string>
  /** The members whose steps are missing. */
  readonly absent: ReadonlyArray<string>
}

/** Steps of a server without a pause of its recorder. */
interface Span {
  readonly run: string
  readonly id: string
  readonly group: number
  readonly first: Inspection
  last: Inspection
  readonly gaps: { readonly from: number; readonly until: number }[]
  readonly see: ReturnType<typeof factsIn>
}

/** Replays all steps, and summarizes what happened in the common time of all servers. */
export const summarize = (parts: ReadonlyArray<Part>): IncidentSummary => {
  const clocks = new Clocks()
  const warnings: string[] = []
  const facts: { readonly run: string; readonly id: string; readonly group: number; readonly at: number; readonly fact: Fact }[] = []
  const spans: Span[] = []
  for (const part of parts) {
    const run = runOf(part)
    const { id, group } = part
    clocks.begin(part)
    for (const stall of part.stalls) facts.push({ run, id, group, at: stall.at, fact: factOf(stall) })
    for (const { at, text } of part.failures) facts.push({ run, id, group, at, fact: { _tag: 'CodeFailed', text } })
    const why = repeat(part.file, (step) => {
      clocks.see(part, step)
      let span = spans.findLast((one) => one.run === run && one.group === group)
      if (span === undefined || !followsOn(span.last, step)) {
        const see = factsIn((fact, at) => facts.push({ run, id, group, at, fact }))
        span = { run, id, group, first: step, last: step, gaps: [], see }
        spans.push(span)
      }
      if (step.at - span.last.at > gapMs) span.gaps.push({ from: span.last.at, until: step.at })
      span.last = step
      span.see(step)
    })
    if (why !== null) warnings.push(why)
  }
  const offsets = clocks.offsets()
  const common = (run: string, at: number): number => at + (offsets.get(run) ?? 0)
  return {
    happened: withoutEffectsOfStalls(facts.map(({ run, at, ...fact }) => ({ ...fact, at: common(run, at) })).sort((a, b) => a.at - b.at)),
    runs: spans.map(({ run, id, group, first, last, gaps }) => ({
      run,
      id,
      group,
      isWhole: first.event._tag === 'Started',
      from: common(run, first.at),
      until: common(run, last.at),
      ended: common(run, Math.max(...spans.filter((span) => span.run === run).map((span) => span.last.at))),
      gaps: gaps.map((gap) => ({ from: common(run, gap.from), until: common(run, gap.until) })),
    })),
    offsets,
    warnings,
    absent: absentFrom(spans),
  }
}

/** The last members of each group of which there is no step. */
const absentFrom = (spans: ReadonlyArray<Span>): ReadonlyArray<string> => {
  const latest = new Map(spans.map((span) => [span.group, span]))
  const members = [...latest.values()].flatMap(({ last }) => membersOf(last.after.log.configuration).map(({ id }) => id))
  return [...new Set(members)].filter((id) => !spans.some((span) => span.id === id)).sort()
}
