import type { NodeId } from '../../src/raft/ids.js'
import type { Playing } from '../../streams/testing/playground/playing.js'

/** The position of a server in the ring. */
export interface Point {
  readonly x: number
  readonly y: number
}

interface LinksProps {
  readonly run: Playing
  readonly positionOf: (id: NodeId) => Point
  /** The radius of a server: a line begins at its edge, so that it covers no server. */
  readonly radius: number
  readonly onCut: (a: NodeId, b: NodeId) => void
}

/** A line between each two servers that can be clicked. It lies above the picture, and is wider than the line there. */
export const Links = ({ run, positionOf, radius, onCut }: LinksProps) => {
  const ids = run.machines.map(({ id }) => id)
  return (
    <svg class="links" viewBox="0 0 200 200">
      {ids.flatMap((a, i) =>
        ids.slice(i + 1).map((b) => {
          const words = `${run.hasCutLink(a, b) ? 'Heal' : 'Cut'} the link between ${a} and ${b}`
          const [from, to] = [towards(positionOf(a), positionOf(b), radius), towards(positionOf(b), positionOf(a), radius)]
          const onKeyDown = (event: KeyboardEvent): void => {
            if (event.key !== 'Enter' && event.key !== ' ') return
            event.preventDefault()
            onCut(a, b)
          }
          return (
            <line
              key={`${a} ${b}`}
              {...{ x1: from.x, y1: from.y, x2: to.x, y2: to.y, onKeyDown }}
              role="button"
              tabindex={0}
              aria-label={words}
              onClick={() => onCut(a, b)}
            >
              <title>{words}</title>
            </line>
          )
        }),
      )}
    </svg>
  )
}

/** The point at a distance from `from`, on the way to `to`. */
const towards = (from: Point, to: Point, distance: number): Point => {
  const part = distance / Math.hypot(to.x - from.x, to.y - from.y)
  return { x: from.x + (to.x - from.x) * part, y: from.y + (to.y - from.y) * part }
}
