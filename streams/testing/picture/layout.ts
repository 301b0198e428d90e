import type { NodeId } from '../../../src/raft/ids.js'
import type { Ruler } from '../scenario/row.js'
import { rounded } from './svg.js'

/** The width of a picture without a frame, in pixels: that of a README. */
export const width = 840

/** The space below the lanes, for the times and the key. */
export const footer = 62

/** The size that a page has for a picture, in pixels. */
export interface Frame {
  readonly width: number
  readonly height: number
}

/** A longer time takes as much space as this many columns. */
const wordColumns = 3

/** Where each time and each server stands. */
export interface Layout {
  readonly left: number
  readonly right: number
  readonly top: number
  readonly bottom: number
  /** The middle of a server's band. */
  readonly lane: (id: NodeId) => number
  readonly laneHeight: number
  readonly x: (ms: number) => number
  /** True if that time is within a longer time, which is drawn as a gap. */
  readonly isHidden: (ms: number) => boolean
  /** The gaps: their middle and their length. */
  readonly gaps: ReadonlyArray<{ readonly x: number; readonly ms: number }>
}

export const layoutFor = (
  ids: ReadonlyArray<NodeId>,
  { parts, columnMs }: Ruler,
  margins: { readonly left: number; readonly right: number },
  frame?: Frame,
): Layout => {
  const wordMs = wordColumns * columnMs
  const top = frame === undefined ? 58 : 24
  const usual = ids.length <= 3 ? 84 : ids.length <= 5 ? 70 : 52
  const laneHeight = frame === undefined ? usual : Math.floor((frame.height - top - footer) / ids.length)
  const left = margins.left
  const right = (frame?.width ?? width) - margins.right
  const columns = parts.reduce((sum, { ms, isWord }) => sum + (isWord ? wordMs : ms), 0)
  const perColumn = (right - left) / columns
  const x = (at: number): number => {
    let column = 0
    for (const { fromMs, ms, isWord } of parts) {
      if (at < fromMs + ms) return rounded(left + perColumn * (column + (isWord ? ((at - fromMs) / ms) * wordMs : at - fromMs)))
      column += isWord ? wordMs : ms
    }
    return right
  }
  const hidden = parts.filter(({ isWord }) => isWord)
  return {
    left,
    right,
    top,
    bottom: top + ids.length * laneHeight,
    lane: (id) => rounded(top + laneHeight * (ids.indexOf(id) + 0.6)),
    laneHeight,
    x,
    isHidden: (at) => hidden.some(({ fromMs, ms }) => at >= fromMs && at < fromMs + ms),
    gaps: hidden.map(({ fromMs, ms }) => ({ x: x(fromMs + ms / 2), ms })),
  }
}
