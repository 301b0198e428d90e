import { type Lines, searchLine, withLines } from './lines.js'

/*
 * A write buffer in front of the B+ tree of lines.ts. Each command makes a state of its own, and most of those states
 * are never searched. So a write is only buffered, and many enter the tree together: when something reads more than one
 * line, or when enough wait. Then they share the copies of the branches, and a line that has changed often is written
 * once.
 */

/** A read of one line looks through this many writes at most. */
const maxWrites = 64
const maxCharacters = 1 << 16

/** The line with this head. */
export const lineAt = (tree: Lines, head: string): string | undefined => {
  let older = tree
  for (; older instanceof Deferred; older = older.before) if (older.write?.head === head) return older.write.line || undefined
  return searchLine(older, head)
}

/** The tree with this line in the place of the one with this head. Without a line, that one is removed. */
export const withLine = (tree: Lines, head: string, line = ''): Lines => {
  const last = tree instanceof Deferred ? tree.write : null
  const count = (last?.count ?? 0) + 1
  const characters = (last?.characters ?? 0) + head.length + line.length
  const next = new Deferred(tree, { head, line, count, characters })
  return count < maxWrites && characters < maxCharacters ? next : next.flush()
}

interface PendingWrite {
  readonly head: string
  readonly line: string
  /** These two include the writes that wait before it. */
  readonly count: number
  readonly characters: number
}

/** A tree, and one write on it. Its lines never change: it only remembers that it was written. */
class Deferred implements Lines {
  constructor(
    public before: Lines,
    /** Null once `before` has it. */
    public write: PendingWrite | null,
  ) {}

  flush(): Lines {
    if (this.write === null) return this.before
    const latest = new Map([[this.write.head, this.write]])
    let older = this.before
    for (; older instanceof Deferred; older = older.before)
      if (older.write !== null && !latest.has(older.write.head)) latest.set(older.write.head, older.write)
    const writes = [...latest.keys()].sort().map((head) => latest.get(head)!)
    this.before = withLines(older, writes)
    this.write = null
    return this.before
  }

  get text(): string {
    return this.flush().text
  }

  get size(): number {
    return this.flush().size
  }

  get children(): Lines['children'] {
    return this.flush().children
  }

  get prefixes(): string {
    return this.flush().prefixes
  }
}
