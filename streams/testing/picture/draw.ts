import type { NodeId } from '../../../src/raft/ids.js'
import type { Ruler } from '../scenario/row.js'
import type { Cut } from '../scenario/setup.js'
import { drawArrows } from './arrows.js'
import { drawLogs, logMargins, type Logs } from './logs.js'
import { footer, type Frame, type Layout, layoutFor, width as usualWidth } from './layout.js'
import { type Band, type Mark, type Scene, sceneOf, type Shown, type Wait } from './scene.js'
import { drawStreams, lineHeight, nameMargin, pill, type StreamLine } from './streams.js'
import { kinds, style } from './style.js'
import { escaped, rounded, text } from './svg.js'

/** What a picture of a run needs. */
export interface Drawing {
  readonly title: string
  /** For readers who cannot see the picture. */
  readonly description: string
  readonly ids: ReadonlyArray<NodeId>
  readonly happenings: ReadonlyArray<Shown>
  readonly ruler: Ruler
  /** The time at its left end, if that is not 0. */
  readonly beginsAtMs?: number
  readonly cuts: ReadonlyArray<Cut>
  /** Logs to draw beside the lanes; left out: none. */
  readonly logs?: ReadonlyArray<Logs>
  readonly streams?: ReadonlyArray<StreamLine>
  /** Lines of text at the bottom, such as the values of letters. */
  readonly notes?: ReadonlyArray<string>
  /** The picture fills it, and leaves its title to the page. Left out: it has its own size. */
  readonly frame?: Frame
}

/** Half the height of a band. */
const half = 10
const noteHeight = 16
const letterWidth = 6
const gapWidth = 14

type Stretch = readonly [left: number, right: number]

/** Draws a run as SVG: a lane for each server, with its roles, terms, timers, writes and commands, and the messages. */
export const draw = (drawing: Drawing): string => {
  const { title, description, ids, happenings, ruler, beginsAtMs = 0, cuts, logs = [], streams = [], notes = [], frame } = drawing
  const margins = logMargins(logs)
  const lanes = layoutFor(ids, ruler, { ...margins, left: Math.max(margins.left, nameMargin(streams)) }, frame)
  const layout = { ...lanes, bottom: lanes.bottom + streams.length * lineHeight }
  const scene = sceneOf(ids, happenings, ruler.lengthMs)
  const { width, height } = frame ?? { width: usualWidth, height: layout.bottom + footer + notes.length * noteHeight }
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-labelledby="title description">`,
    `<title id="title">${escaped(title)}</title>`,
    `<desc id="description">${escaped(description)}</desc>`,
    `<style>\n${style}\n</style>`,
    `<rect class="paper" width="${width}" height="${height}" rx="8"/>`,
    ...(frame === undefined ? [text(16, 28, 'start', title, 'title')] : []),
    ...grid(layout, ruler, beginsAtMs),
    ...drawArrows(
      scene.arrows.filter(({ fromMs }) => !layout.isHidden(fromMs)),
      layout,
      half,
    ),
    ...drawLogs(logs, layout),
    ...cuts.flatMap((cut) => drawCut(cut, ids, layout)),
    ...ids.map((id) => text(16, layout.lane(id) + 4, 'start', id, 'name')),
    ...downTimes(ids, scene, layout, layout.x(ruler.lengthMs)),
    ...drawTimers(scene.timers, layout),
    ...scene.bands.flatMap((band) => drawBand(band, scene.applied, layout)),
    ...scene.writes.flatMap((write) => drawWrite(write, layout)),
    ...layout.gaps.map(
      ({ x }) =>
        `<rect class="paper" x="${x - gapWidth / 2}" y="${layout.top - 8}" width="${gapWidth}" height="${layout.bottom - layout.top + 8}"/>`,
    ),
    ...scene.crashes.map(({ id, at }) => text(layout.x(at) + 6, layout.lane(id) - half - 4, 'start', 'crashed', 'small')),
    ...scene.applied.flatMap(({ id, at, signs }) => pill(layout.x(at), layout.lane(id), signs)),
    ...drawStreams(streams, layout),
    ...notes.map((note, i) => text(52, layout.bottom + 40 + i * noteHeight, 'start', note, 'small')),
    ...scene.asked.flatMap((mark) => call(mark, scene.answered, layout, true)),
    ...scene.answered.flatMap((mark) => call(mark, scene.asked, layout, false)),
    ...key(scene, cuts.length > 0, height - 16),
    `</svg>\n`,
  ].join('\n')
}

/** A picture has at most so many lines of its grid. */
const maxLines = 16

/** The time between two lines: 5 ms, or the next longer one of 10, 20, 50, 100 … ms. */
const lineEveryMs = (lengthMs: number): number => {
  let everyMs = 5
  for (let i = 0; lengthMs / everyMs > maxLines; i++) everyMs *= [2, 2, 2.5][i % 3]!
  return everyMs
}

const grid = ({ x, top, bottom, gaps, isHidden }: Layout, { parts, lengthMs }: Ruler, beginsAtMs: number): ReadonlyArray<string> => {
  const everyMs = lineEveryMs(parts.reduce((sum, { ms, isWord }) => sum + (isWord ? 0 : ms), 0))
  const first = Math.ceil(beginsAtMs / everyMs) * everyMs - beginsAtMs
  const times = Array.from({ length: Math.ceil((lengthMs - first) / everyMs) }, (_, i) => first + i * everyMs).filter((ms) => !isHidden(ms))
  const written: Stretch[] = []
  /** A label that would touch an earlier one is left out. */
  const label = (middle: number, words: string): ReadonlyArray<string> => {
    const reach = ((words.length + 1) * (letterWidth + 1)) / 2
    if (written.some(([left, right]) => middle - reach < right && left < middle + reach)) return []
    written.push([middle - reach, middle + reach])
    return [text(middle, bottom + 16, 'middle', words, 'small')]
  }
  return [
    ...times.flatMap((ms) => [
      `<path class="grid" d="M${x(ms)} ${top - 8}V${bottom}"/>`,
      ...label(x(ms), `${beginsAtMs + ms}${ms === first ? ' ms' : ''}`),
    ]),
    ...gaps.flatMap((gap) => label(gap.x, `… ${gap.ms} ms …`)),
  ]
}

const roleWords = { Follower: 'follower', PreCandidate: 'pre-candidate', Candidate: 'candidate', Leader: 'leader' } as const

/** The parts of a stretch that no gap covers. */
const betweenGaps = ([left, right]: Stretch, { gaps }: Layout): ReadonlyArray<Stretch> => {
  const within = gaps.filter(({ x }) => x + gapWidth / 2 > left && x - gapWidth / 2 < right)
  return [left, ...within.map(({ x }) => x + gapWidth / 2)].map((from, i) => [
    from,
    i < within.length ? within[i]!.x - gapWidth / 2 : right,
  ])
}

/** A server in one role. Its words end before the first command that is drawn on it, and no gap cuts them. */
const drawBand = ({ id, fromMs, untilMs, role, term }: Band, applied: ReadonlyArray<Mark>, layout: Layout): ReadonlyArray<string> => {
  const { x, lane } = layout
  const [left, right, y] = [x(fromMs), x(untilMs), lane(id)]
  const first = applied.find((mark) => mark.id === id && mark.at >= fromMs && mark.at < untilMs)
  const free = betweenGaps([left, first === undefined ? right : x(first.at) - 8], layout)
  const [label] = [`${roleWords[role]}, term ${term}`, `${roleWords[role]} ${term}`, `${term}`].flatMap((words) =>
    free.flatMap(([from, to]) =>
      words.length * letterWidth <= to - from - 8 ? text(rounded(from + 5), y + 4, 'start', words, `in ${role}`) : [],
    ),
  )
  return [
    `<rect class="${role}" x="${left}" y="${y - half}" width="${rounded(right - left - 1)}" height="${2 * half}" rx="3"/>`,
    ...(label === undefined ? [] : [label]),
  ]
}

/** A dotted line where a server does not run. */
const downTimes = (ids: ReadonlyArray<NodeId>, { bands }: Scene, { x, lane, left }: Layout, right: number): ReadonlyArray<string> =>
  ids.flatMap((id) => {
    const y = lane(id)
    const ends = bands.filter((band) => band.id === id).flatMap(({ fromMs, untilMs }) => [x(fromMs), x(untilMs)])
    const edges = [left, ...ends, right]
    return edges.flatMap((from, i) =>
      i % 2 === 0 && edges[i + 1]! - from > 2 ? [`<path class="down" d="M${from + 4} ${y}H${edges[i + 1]! - 4}"/>`] : [],
    )
  })

/** Arcs from the arming of an election timer to its end, with a dot if it fired. */
const drawTimers = (timers: ReadonlyArray<Wait>, { x, lane, isHidden }: Layout): ReadonlyArray<string> => {
  const shown = timers.filter(({ fromMs }) => !isHidden(fromMs))
  const arcs = (isFired: boolean): string =>
    shown
      .filter(({ isOver }) => isOver === isFired)
      .map(arc)
      .join('')
  const arc = ({ id, fromMs, untilMs }: Wait): string => {
    const [left, right, y] = [x(fromMs), x(untilMs), lane(id) - half]
    return `M${left} ${y}Q${rounded((left + right) / 2)} ${rounded(y - 2 * Math.min(18, (right - left) / 3))} ${right} ${y}`
  }
  return [
    `<path class="timer" d="${arcs(false)}"/>`,
    `<path class="timer fired" d="${arcs(true)}"/>`,
    ...shown
      .filter(({ isOver }) => isOver)
      .map(({ id, untilMs }) => `<circle class="bell" cx="${x(untilMs)}" cy="${lane(id) - half}" r="3"/>`),
  ]
}

const drawWrite = ({ id, fromMs, untilMs, isOver }: Wait, { x, lane }: Layout): ReadonlyArray<string> => [
  `<rect class="disk${isOver ? '' : ' broken'}" x="${x(fromMs)}" y="${lane(id) + half + 2}" width="${rounded(x(untilMs) - x(fromMs) - 1)}" height="4" rx="2"/>`,
]

/** A client's request comes from above, and the answer goes back there. */
const call = ({ id, at, signs }: Mark, others: ReadonlyArray<Mark>, { x, lane }: Layout, comes: boolean): ReadonlyArray<string> => {
  const y = lane(id) - half
  const aside = others.some((other) => other.id === id && other.at === at) ? (comes ? -6 : 6) : 0
  const position = rounded(x(at) + aside)
  const [from, to] = comes ? [y - 14, y - 1] : [y - 1, y - 14]
  const back = comes ? -4 : 4
  return [
    `<path class="call" d="M${position} ${from}V${to}m-3 ${back}l3 ${-back}l3 ${back}"/>`,
    text(position, y - 18, 'middle', signs, 'sign'),
  ]
}

/** A dotted wall between neighbours on two sides of a cut. */
const drawCut = ({ sides: [a, b], spans }: Cut, ids: ReadonlyArray<NodeId>, { x, lane, laneHeight }: Layout): ReadonlyArray<string> =>
  ids.slice(1).flatMap((id, i) => {
    const above = ids[i]!
    const isBetween = (a.includes(above) && b.includes(id)) || (b.includes(above) && a.includes(id))
    const y = rounded(lane(id) - laneHeight / 2)
    return isBetween ? spans.map(({ fromMs, untilMs }) => `<path class="cut" d="M${x(fromMs)} ${y}H${x(untilMs)}"/>`) : []
  })

/** The meaning of the colours that the picture has. */
const key = ({ arrows, writes, timers }: Scene, isCut: boolean, y: number): ReadonlyArray<string> => {
  let x = 52
  const entry = (mark: string, words: string): ReadonlyArray<string> => {
    const entry = [`<g transform="translate(${x} ${y - 4})">${mark}</g>`, text(x + 28, y, 'start', words, 'small')]
    x += 42 + Math.max(20, 7 * words.length)
    return entry
  }
  return [
    ...kinds.flatMap(({ name, signs, words }) =>
      arrows.some(({ sign }) => signs.includes(sign)) ? entry(`<path class="${name}" d="M0 0H22"/>`, words) : [],
    ),
    ...(arrows.some(({ toMs }) => toMs === null) ? entry(`<path class="beat lost" d="M0 0H22"/>`, 'lost') : []),
    ...(isCut ? entry(`<path class="cut" d="M0 0H22"/>`, 'cut') : []),
    ...(timers.some(({ isOver }) => isOver)
      ? entry(`<path class="timer fired" d="M0 4Q10 -10 20 4"/><circle class="bell" cx="20" cy="4" r="3"/>`, 'timer fires')
      : []),
    ...(writes.length > 0 ? entry(`<rect class="disk" y="-2" width="22" height="4" rx="2"/>`, 'disk writes') : []),
  ]
}
