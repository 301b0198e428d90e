import type { TimeSliced } from '../../timeSlices.js'

/**
 * Sorted lines of text, as an immutable B+ tree. Tables keep their rows and their indexes in it.
 *
 * A leaf has all its lines in one string. So a million rows are some 100,000 objects that point to nothing, and the
 * garbage collector does not pause a leader for them. A string also compares as its first line does, so it is its own
 * key.
 *
 * A line begins with its head, which ends with a tab, and ends with a line feed. No two lines have the same head.
 */
export interface Lines {
  /** The lines of a leaf. A branch has the text of its first leaf. */
  readonly text: string
  /** The number of lines. */
  readonly size: number
  /** Null for a leaf. */
  readonly children: ReadonlyArray<Lines> | null
  /** The first characters of each child. Most searches need no more, and reading a child is a CPU cache miss. */
  readonly prefixes: string
}

/**
 * A node is not an object literal. When many objects of one literal have lived long, V8 allocates the next ones in the
 * old generation (pretenuring). Each replaced node would then keep its text until a full collection.
 */
export class TreeNode implements Lines {
  constructor(
    readonly text: string,
    readonly size: number,
    readonly children: Lines['children'] = null,
    readonly prefixes = '',
  ) {}
}

export const noLines: Lines = new TreeNode('', 0)

/** A change copies one leaf and the branches above it. Smaller nodes copy less, but make more objects. */
const maxLeafLength = 1_536
const maxChildren = 32
const prefixLength = 12

/** Long work handles this many characters between two pauses. A shorter line counts as one of `minPacedLength`. */
const charactersPerStep = 1 << 16
const minPacedLength = 256

/** Makes a function that gets the length of each line of long work, and says if a pause is due. */
export const createPacer = (): ((length: number) => boolean) => {
  let characters = 0
  return (length) => {
    characters += Math.max(length, minPacedLength)
    if (characters < charactersPerStep) return false
    characters = 0
    return true
  }
}

/** The first text after all lines that begin with this head. */
export const above = (head: string): string => `${head.slice(0, -1)}\n`

/** The line with this head. */
export const searchLine = (tree: Lines, head: string): string | undefined => {
  let node = tree
  while (node.children !== null) node = node.children[childBelow(node, head, true)]!
  const start = offsetOf(node.text, head)
  return node.text.startsWith(head, start) ? node.text.slice(start, endOf(node.text, start)) : undefined
}

/** A line for the place of the one with this head. An empty line removes that one. */
export interface Write {
  readonly head: string
  readonly line: string
}

/** The tree after these writes, which are sorted and have different heads. Each node is copied at most once. */
export const withLines = (tree: Lines, writes: ReadonlyArray<Write>): Lines => {
  let nodes = applyWrites(tree, writes)
  while (nodes.length > 1) nodes = branchesOf(nodes)
  return nodes[0] ?? noLines
}

/** The number of lines below a text. */
export const rankOf = (node: Lines, bound: string): number => {
  const { text, children } = node
  if (children === null) return linesOf(text.slice(0, offsetOf(text, bound))).length
  const at = childBelow(node, bound)
  return sizeOf(children.slice(0, at)) + rankOf(children[at]!, bound)
}

/** The lines from the rank `start` on, and before the rank `end`. */
export function* linesIn(tree: Lines, start = 0, end = tree.size, isReversed = false): Generator<string, void> {
  let from = start
  let to = end
  while (from < to) {
    const [leaf, first] = leafAt(tree, isReversed ? to - 1 : from)
    const lines = linesOf(leaf.text).slice(Math.max(0, from - first), to - first)
    yield* isReversed ? lines.reverse() : lines
    if (isReversed) to = first
    else from = first + leaf.size
  }
}

/** All lines, some at a time. */
export function* textsIn(tree: Lines): Generator<string, void> {
  const open = [tree]
  for (let node = open.pop(); node !== undefined; node = open.pop())
    if (node.children === null) yield node.text
    else open.push(...node.children.slice().reverse())
}

/** The tree of lines that are sorted already. Null stands for work that gave no line. The nodes have room to grow. */
export function* buildTree(sorted: Iterable<string | null>): TimeSliced<Lines> {
  const leaves: Lines[] = []
  let lines: string[] = []
  let length = 0
  const isPauseDue = createPacer()
  const endLeaf = (): void => {
    if (lines.length > 0) leaves.push(leafOf(lines))
    lines = []
    length = 0
  }
  for (const line of sorted) {
    if (line === null || isPauseDue(line.length)) yield
    if (line === null) continue
    if (length + line.length > newLeafLength) endLeaf()
    lines.push(line)
    length += line.length
  }
  endLeaf()
  return treeOfLeaves(leaves)
}

export const treeOfLeaves = (leaves: ReadonlyArray<Lines>): Lines => {
  let level = leaves
  const width = maxChildren * fill
  while (level.length > 1) {
    const below = level
    level = Array.from({ length: Math.ceil(below.length / width) }, (_, i) => branchOf(below.slice(i * width, (i + 1) * width)))
  }
  return level[0] ?? noLines
}

/** The fill factor of the nodes of a new tree. */
const fill = 3 / 4

export const newLeafLength = maxLeafLength * fill

/** The lines of a text, each with its line feed. */
export const linesOf = (text: string): string[] => {
  const lines: string[] = []
  for (let start = 0; start < text.length;) lines.push(text.slice(start, (start = endOf(text, start))))
  return lines
}

export const endOf = (text: string, start: number): number => text.indexOf('\n', start) + 1

/** The start of the first line that is not below `bound`. */
const offsetOf = (text: string, bound: string): number => {
  let low = 0
  let high = text.length
  while (low < high) {
    const next = endOf(text, (low + high) >> 1)
    const start = next < high ? next : low
    if (orderOf(text, start, bound) < 0) low = endOf(text, start)
    else high = start
  }
  return low
}

/** Compares this many characters from `start` on with those of `bound`. An engine compares a slice on its slow path. */
const compareAt = (text: string, start: number, bound: string, length: number): number => {
  for (let i = 0, end = Math.min(length, bound.length); i < end; i++) {
    const difference = text.charCodeAt(start + i) - bound.charCodeAt(i)
    if (difference !== 0) return difference
  }
  return 0
}

/** Negative if `text.slice(start) < bound`, and 0 if that text begins with `bound`. */
const orderOf = (text: string, start: number, bound: string): number => {
  const length = text.length - start
  return compareAt(text, start, bound, length) || Math.min(0, length - bound.length)
}

/** The last child that begins below `bound`, or else the first. With `isInclusive` it may also begin with `bound`. */
const childBelow = ({ children, prefixes }: Lines, bound: string, isInclusive?: boolean): number => {
  let low = 0
  let high = children!.length - 1
  while (low < high) {
    const middle = (low + high + 1) >> 1
    const order = compareAt(prefixes, middle * prefixLength, bound, prefixLength) || orderOf(children![middle]!.text, 0, bound)
    if (order < 0 || (order === 0 && isInclusive)) low = middle
    else high = middle - 1
  }
  return low
}

/** The leaf that has the line of this rank, and the rank of its first line. */
const leafAt = (tree: Lines, rank: number): readonly [leaf: Lines, first: number] => {
  let node = tree
  let first = 0
  while (node.children !== null) {
    let at = 0
    while (first + node.children[at]!.size <= rank) first += node.children[at++]!.size
    node = node.children[at]!
  }
  return [node, first]
}

/** The nodes that take the place of one: several if it has grown too large, and none if it is empty. */
const applyWrites = (node: Lines, writes: ReadonlyArray<Write>): ReadonlyArray<Lines> => {
  if (node.children === null) return applyWritesToLeaf(node, writes)
  const children = node.children.slice()
  let { size, prefixes } = node
  // From the last child to the first, so that the places stay right.
  for (let end = writes.length; end > 0;) {
    let start = end - 1
    const at = childBelow(node, writes[start]!.head, true)
    // That child also takes the earlier writes that are not below its first line. The first child takes all the rest.
    while (start > 0 && (at === 0 || orderOf(children[at]!.text, 0, writes[start - 1]!.head) <= 0)) start--
    const nodes = applyWrites(children[at]!, writes.slice(start, end))
    size += sizeOf(nodes) - children[at]!.size
    prefixes = withPrefixes(prefixes, at, nodes)
    if (nodes.length === 1) children[at] = nodes[0]!
    else children.splice(at, 1, ...nodes)
    end = start
  }
  if (children.length === 0 || children.length > maxChildren) return branchesOf(children)
  return [new TreeNode(children[0] === node.children[0] ? node.text : children[0]!.text, size, children, prefixes)]
}

/** The prefixes of a branch in which these nodes take the place of one child. */
const withPrefixes = (prefixes: string, at: number, nodes: ReadonlyArray<Lines>): string => {
  const start = at * prefixLength
  if (nodes.length === 1 && prefixes.startsWith(prefixOf(nodes[0]!), start)) return prefixes
  return flat([prefixes.slice(0, start), ...nodes.map(prefixOf), prefixes.slice(start + prefixLength)])
}

const applyWritesToLeaf = (leaf: Lines, writes: ReadonlyArray<Write>): ReadonlyArray<Lines> => {
  const parts: string[] = []
  let end = 0
  let size = leaf.size
  for (const { head, line } of writes) {
    const start = offsetOf(leaf.text, head)
    parts.push(leaf.text.slice(end, start), line)
    end = leaf.text.startsWith(head, start) ? endOf(leaf.text, start) : start
    size += Number(line !== '') - Number(end > start)
  }
  parts.push(leaf.text.slice(end))
  return leavesOf(flat(parts), size)
}

const leavesOf = (text: string, size: number): ReadonlyArray<Lines> => {
  if (size > 1 && text.length > maxLeafLength) return halves(linesOf(text)).flatMap((half) => leavesOf(flat(half), half.length))
  return size === 0 ? [] : [new TreeNode(text, size)]
}

const branchesOf = (nodes: ReadonlyArray<Lines>): ReadonlyArray<Lines> => {
  if (nodes.length > maxChildren) return halves(nodes).flatMap(branchesOf)
  return nodes.length === 0 ? [] : [branchOf(nodes)]
}

/**
 * One string with memory of its own. A slice of a string keeps all of that one alive, and so does a sum of slices.
 * `join` copies, unless only one part has characters.
 */
export const flat = (parts: ReadonlyArray<string>): string => {
  const text = parts.join('')
  return parts.includes(text) ? [text.slice(0, 1), text.slice(1)].join('') : text
}

const leafOf = (lines: ReadonlyArray<string>): Lines => new TreeNode(flat(lines), lines.length)
const branchOf = (children: ReadonlyArray<Lines>): Lines =>
  new TreeNode(children[0]!.text, sizeOf(children), children, flat(children.map(prefixOf)))
const prefixOf = ({ text }: Lines): string => text.slice(0, prefixLength).padEnd(prefixLength, '\0')
const sizeOf = (nodes: ReadonlyArray<Lines>): number => nodes.reduce((sum, { size }) => sum + size, 0)
const halves = <T>(all: ReadonlyArray<T>): ReadonlyArray<ReadonlyArray<T>> => [all.slice(0, all.length >> 1), all.slice(all.length >> 1)]
