import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { draw } from '../../streams/testing/picture/draw.js'
import type { Frame } from '../../streams/testing/picture/layout.js'
import { happenedSince } from '../../streams/testing/playground/window.js'
import { Panel } from '../look/panel.js'
import { Drawn, minWidth } from './drawn.js'
import { CallsLegend } from './legend.js'
import type { Session } from './session.js'

/** So much time is in the picture. */
const shownMs = 300

interface PictureProps {
  readonly session: Session
  /** It is drawn anew after so many milliseconds of the run. */
  readonly everyMs: number
}

/** The last part of the run as marbles: a lane for each server, and the messages between the lanes. */
export const Picture = ({ session, everyMs }: PictureProps) => {
  const { run } = session
  const untilMs = Math.floor(run.nowMs / everyMs) * everyMs + 1
  const place = useRef<HTMLDivElement>(null)
  const [frame, setFrame] = useState<Frame | null>(null)
  useLayoutEffect(() => {
    const element = place.current!
    const measure = (): void => setFrame({ width: Math.max(minWidth, element.clientWidth), height: element.clientHeight })
    const observer = new ResizeObserver(measure)
    measure()
    observer.observe(element)
    return () => observer.disconnect()
  }, [])
  const svg = useMemo(() => frame && pictureOf(session, untilMs, frame), [run, untilMs, frame])
  return (
    <Panel title="Marbles" kind="marbles" note={<span class="faint">the last {shownMs} ms</span>}>
      <div class="place" ref={place} style={{ '--lanes': run.machines.length }}>
        {svg !== null && <Drawn svg={svg} label="The last part of the run as a picture" upTo={Math.min(untilMs, shownMs) / shownMs} />}
      </div>
      <CallsLegend />
    </Panel>
  )
}

const pictureOf = ({ run }: Session, untilMs: number, frame: Frame): string => {
  const fromMs = Math.max(0, untilMs - shownMs)
  const happenings = happenedSince(run.happenings, fromMs).filter(({ at }) => at < untilMs - fromMs)
  return draw({
    title: `From ${fromMs} to ${untilMs - 1} ms`,
    description: 'What each server was, its timers and writes, and the messages between the servers.',
    ids: run.machines.map(({ id }) => id),
    happenings,
    ruler: { parts: [{ fromMs: 0, ms: shownMs, isWord: false }], lengthMs: untilMs - fromMs, columnMs: 1 },
    beginsAtMs: fromMs,
    cuts: [],
    frame,
  })
}
