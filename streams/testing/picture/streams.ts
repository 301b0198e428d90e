import type { Moments } from '../scenario/row.js'
import type { Layout } from './layout.js'
import { rounded, text } from './svg.js'

/** A stream of a test, which has a line below the servers. */
export interface StreamLine {
  readonly name: string
  readonly moments: Moments
}

export const lineHeight = 26

/** Signs in a round frame. */
export const pill = (x: number, y: number, all: string): ReadonlyArray<string> => {
  const signs = all.length > 5 ? `×${all.length}` : all
  const wide = 8 * signs.length + 8
  return [
    `<rect class="pill" x="${rounded(x - wide / 2)}" y="${y - 8}" width="${wide}" height="16" rx="8"/>`,
    text(x, y + 4, 'middle', signs, 'sign'),
  ]
}

/** The margin that the names of the streams need. */
export const nameMargin = (streams: ReadonlyArray<StreamLine>): number => Math.max(0, ...streams.map(({ name }) => 32 + 8 * name.length))

/** Draws each stream as a line with marbles. The last one is at the bottom of the layout. */
export const drawStreams = (streams: ReadonlyArray<StreamLine>, { x, left, right, bottom }: Layout): ReadonlyArray<string> =>
  streams.flatMap(({ name, moments }, i) => {
    const y = bottom - (streams.length - i - 0.5) * lineHeight
    return [
      text(16, y + 4, 'start', name, 'name'),
      `<path class="timer" d="M${left} ${y}H${right}"/>`,
      ...[...moments].flatMap(([at, signs]) => pill(x(at), y, signs)),
    ]
  })
