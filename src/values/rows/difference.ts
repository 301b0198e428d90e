import { type Lines, linesOf } from './lines.js'

/** The lines that only one of two trees has, each list in order. */
export interface Difference {
  readonly removed: ReadonlyArray<string>
  readonly added: ReadonlyArray<string>
}

/**
 * Compares two trees, and passes over the nodes that they share. So it costs as much as the changes that made one of
 * the other. Null: it would have to open more than `maxLeaves` leaves.
 */
export const difference = (before: Lines, after: Lines, maxLeaves: number): Difference | null => {
  const removed: string[] = []
  const added: string[] = []
  const former: Rest = [before]
  const next: Rest = [after]
  let leaves = 0
  const open = (rest: Rest): void => {
    const { children, text } = rest.pop() as Lines
    const parts = children ?? linesOf(text)
    for (let i = parts.length - 1; i >= 0; i--) rest.push(parts[i]!)
    if (children === null) leaves++
  }
  while (former.length > 0 || next.length > 0) {
    const a = former[former.length - 1]
    const b = next[next.length - 1]
    if (a === b) {
      former.pop()
      next.pop()
    } else if (typeof a === 'string' && isBefore(a, b)) removed.push(former.pop() as string)
    else if (typeof b === 'string' && isBefore(b, a)) added.push(next.pop() as string)
    else open(weightOf(a) >= weightOf(b) ? former : next)
    if (leaves > maxLeaves) return null
  }
  return { removed, added }
}

/** The nodes and lines of a tree that are not compared yet, the first one last. */
type Rest = (Lines | string)[]

const isBefore = (line: string, other: Lines | string | undefined): boolean => {
  if (other === undefined) return true
  const text = typeof other === 'string' ? other : other.text
  return line < text && !text.startsWith(line)
}

/** The larger node is opened first: the other one may be a part of it. */
const weightOf = (part: Lines | string | undefined): number => (typeof part === 'object' ? part.size : -1)
