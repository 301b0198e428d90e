import type { Layout } from './layout.js'
import type { Arrow } from './scene.js'
import { kinds } from './style.js'
import { rounded } from './svg.js'

/** The part of its way after which a lost message ends. */
const lostAfter = 0.45

/**
 * Messages as lines between two bands: solid if they arrive, dashed up to a cross if they are lost. All lines of a kind
 * are one path. The kinds that matter most come last, on top.
 */
export const drawArrows = (arrows: ReadonlyArray<Arrow>, layout: Layout, half: number): ReadonlyArray<string> =>
  ['beat', 'no', 'read', 'vote', 'entry'].flatMap((name) => {
    const { signs } = kinds.find((kind) => kind.name === name)!
    const lines = arrows.filter(({ sign }) => signs.includes(sign)).map((arrow) => lineOf(arrow, layout, half))
    return [
      path(
        `${name} lost`,
        lines.map(({ lost }) => lost),
      ),
      path(
        name,
        lines.map(({ solid }) => solid),
      ),
      path(
        `tip ${name}`,
        lines.map(({ tip }) => tip),
      ),
    ].flat()
  })

const path = (name: string, parts: ReadonlyArray<string>): ReadonlyArray<string> => {
  const d = parts.join('')
  return d === '' ? [] : [`<path class="${name}" d="${d}"/>`]
}

const lineOf = ({ from, to, fromMs, toMs }: Arrow, { x, lane }: Layout, half: number) => {
  const down = lane(to) > lane(from) ? 1 : -1
  const [x1, y1] = [x(fromMs), rounded(lane(from) + down * half)]
  const [x2, y2] = [x(toMs ?? fromMs + 1), lane(to) - down * half]
  const begin = `M${x1} ${y1}L`
  if (toMs === null) {
    const end = `${rounded(x1 + (x2 - x1) * lostAfter)} ${rounded(y1 + (y2 - y1) * lostAfter)}`
    return { lost: begin + end, solid: `M${end}m-3 -3l6 6m0 -6l-6 6`, tip: '' }
  }
  const length = Math.hypot(x2 - x1, y2 - y1)
  const [dx, dy] = [(x2 - x1) / length, (y2 - y1) / length]
  const at = (back: number, aside: number): string => `${rounded(x2 - dx * back - dy * aside)} ${rounded(y2 - dy * back + dx * aside)}`
  return { lost: '', solid: begin + at(5, 0), tip: `M${at(0, 0)}L${at(8, 3.2)}L${at(8, -3.2)}Z` }
}
