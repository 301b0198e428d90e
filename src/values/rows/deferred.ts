import { type Lines, searchLine, withLines, type Write } from './lines.js'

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
  for (; older instanceof Deferred; older = older.before) if (older.head === head) return older.line || undefined
  return searchLine(older, head)
}

/** The tree with this line in the place of the one with this head. Without a line, that one is removed. */
export const withLine = (tree: Lines, head: string, line = ''): Lines => {
  const last = tree instanceof Deferred ? tree : null
  const count = (last?.count ?? 0) + 1
  const characters = (last?.characters ?? 0) + head.length + line.length
  const next = new Deferred(tree, head, line, count, characters)
  return count < maxWrites && characters < maxCharacters ? next : next.flush()
}

/** A tree, and one write on it. Its lines never change: once `before` has the write, the other fields are empty. */
class Deferred implements Lines, Write {
  constructor(
    public before: Lines,
    public head: string,
    public line: string,
    /** These two include the writes that wait before it. */
    public count: number,
    public characters: number,
  ) {}

  flush(): Lines {
    if (this.count === 0) return this.before
    const latest = new Map<string, Write>().set(this.head, this)
    let older = this.before
    for (; older instanceof Deferred; older = older.before) if (older.count > 0 && !latest.has(older.head)) latest.set(older.head, older)
    const writes = [...latest.keys()].sort().map((head) => latest.get(head)!)
    this.before = withLines(older, writes)
    this.head = this.line = ''
    this.count = this.characters = 0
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
