import { either } from 'fp-ts'
import { useMemo, useState } from 'preact/hooks'
import { momentsOf, onOneClock } from '../../streams/testing/picture/oneClock.js'
import { RecordedRun, severalClocks } from '../../streams/testing/picture/recorded.js'
import { fromNdjson, type NoTrace, type TraceLine } from '../../streams/testing/trace/line.js'
import { repeated } from '../../streams/testing/trace/recording.js'
import { Panel } from '../look/panel.js'
import { Drawn } from './drawn.js'

/** True if the text begins as a trace does: each line of it is JSON. */
export const isTrace = (text: string): boolean => text.trimStart().startsWith('{')

/** A trace in one time. `verdict` says if its steps can be repeated here; null if it does not hold enough for that. */
export interface OpenedTrace {
  readonly lines: ReadonlyArray<TraceLine>
  readonly verdict: string | null
}

/** Reads a trace; Left with a sentence if it cannot be drawn. */
export const traceOf = (text: string): either.Either<string, OpenedTrace> => {
  const lines = either.mapLeft(({ line, why }: NoTrace) => `Line ${line} is not a line of a trace: ${why}`)(fromNdjson(text))
  if (either.isLeft(lines)) return lines
  const inOneTime = onOneClock(lines.right)
  const wrong = severalClocks(inOneTime)
  return wrong === null ? either.right({ lines: inOneTime, verdict: repeated(lines.right) }) : either.left(wrong)
}

/** What fits into a picture, from `fromMs` on; null: the end of the trace. */
const partOf = (lines: ReadonlyArray<TraceLine>, fromMs: number | null) => {
  const part = RecordedRun.of(lines, { fromMs: fromMs ?? 0, untilMs: Number.POSITIVE_INFINITY }).part(fromMs === null)
  return { ...part, svg: RecordedRun.of(lines, part).draw(`From ${part.fromMs} to ${part.untilMs} ms`) }
}

/** So much is shown before a moment. */
const beforeMs = 20

/** The time of the next step after `fromMs`, or of the last one before it. */
const stepFrom = (lines: ReadonlyArray<TraceLine>, fromMs: number, by: 1 | -1): number =>
  (by > 0 ? lines.find(({ at }) => at > fromMs) : lines.findLast(({ at }) => at < fromMs))?.at ?? fromMs

/** A recorded run as marbles. First its end is shown, because a failure is there. */
export const Trace = ({ trace: { lines, verdict } }: { readonly trace: OpenedTrace }) => {
  const [chosenMs, choose] = useState<number | null>(null)
  const { fromMs, svg } = useMemo(() => partOf(lines, chosenMs), [lines, chosenMs])
  const moments = useMemo(() => momentsOf(lines), [lines])
  const step = (by: 1 | -1): void => choose(stepFrom(lines, fromMs, by))
  return (
    <Panel title="A recorded run" wide note={verdict !== null && <span>{verdict}</span>}>
      <label class="time">
        <span>From {fromMs.toLocaleString('en')} ms</span>
        <input
          type="range"
          min={0}
          max={lines.at(-1)?.at ?? 0}
          value={fromMs}
          onInput={({ currentTarget }) => choose(Number(currentTarget.value))}
        />
      </label>
      <div class="recorded">
        <div class="moments">
          <button type="button" onClick={() => step(-1)}>
            Step back
          </button>
          <button type="button" onClick={() => step(1)}>
            Step on
          </button>
          {moments.map(({ at, text }) => (
            <button type="button" key={`${at} ${text}`} onClick={() => choose(Math.max(0, at - beforeMs))}>
              {at.toLocaleString('en')} ms: {text}
            </button>
          ))}
        </div>
        <Drawn svg={svg} label="The recorded run as a picture" />
      </div>
    </Panel>
  )
}
