import type { Session } from './session.js'

/** Milliseconds of the run for each millisecond of the reader. */
export const speeds = [0.01, 0.025, 0.05, 0.1, 0.5, 1, 5] as const
export type Speed = (typeof speeds)[number]

const speedWords = (speed: number): string => (speed < 1 ? `${1 / speed}× slower` : speed === 1 ? 'real time' : `${speed}× faster`)

interface ControlsProps {
  readonly session: Session
  readonly isRunning: boolean
  readonly speed: Speed
  readonly onRun: (isRunning: boolean) => void
  readonly onStep: () => void
  readonly onGoTo: (timeMs: number) => void
  readonly onSpeed: (speed: Speed) => void
}

/** Run, pause, step, the time to go back to, and the speed. */
export const Controls = ({ session, isRunning, speed, onRun, onStep, onGoTo, onSpeed }: ControlsProps) => {
  const nowMs = Math.floor(session.clockMs)
  return (
    <div class="controls">
      <button type="button" class="run" disabled={session.isOver} onClick={() => onRun(!isRunning)}>
        {isRunning ? 'Pause' : 'Run'}
      </button>
      <button type="button" disabled={session.isOver} onClick={onStep}>
        Step
      </button>
      {/* If the value is not a string, Preact sets it at each frame, which resets an open list. */}
      <select aria-label="Speed" value={String(speed)} onChange={(event) => onSpeed(Number(event.currentTarget.value) as Speed)}>
        {speeds.map((speed) => (
          <option key={speed} value={String(speed)}>
            {speedWords(speed)}
          </option>
        ))}
      </select>
      <label class="time">
        <span>Time {nowMs.toLocaleString('en')} ms</span>
        <input
          type="range"
          min={0}
          max={Math.max(session.endMs, 1)}
          value={nowMs}
          onInput={(event) => onGoTo(Number(event.currentTarget.value))}
        />
      </label>
    </div>
  )
}
