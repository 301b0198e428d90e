import type { TimeSliced } from '../../service/timeSlices.js'
import { building, type Lines, linesIn, pacer } from './lines.js'

/** The lines that are sorted at once, in a few milliseconds. */
const linesPerRun = 4_096

/**
 * The tree of lines that come in any order, some for each item. This is a merge sort whose runs are trees, so the lines
 * are never all strings of their own.
 */
export function* sorting<Item>(items: Iterable<Item>, linesFor: (item: Item) => ReadonlyArray<string>): TimeSliced<Lines> {
  const runs: Lines[] = []
  const isPauseDue = pacer()
  let run: string[] = []
  for (const item of items) {
    let length = typeof item === 'string' ? item.length : 0
    for (const line of linesFor(item)) {
      run.push(line)
      length += line.length
    }
    if (isPauseDue(length)) yield
    if (run.length < linesPerRun) continue
    runs.push(yield* building(run.sort()))
    run = []
  }
  runs.push(yield* building(run.sort()))
  return runs.length === 1 ? runs[0]! : yield* building(merged(runs))
}

/** The next line of a run, and the lines after it. */
interface Reading {
  line: string
  readonly rest: Iterator<string, void>
}

/** A binary heap has the run with the lowest line on top. */
function* merged(runs: ReadonlyArray<Lines>): Generator<string, void> {
  const heap = runs
    .filter(({ size }) => size > 0)
    .map((run) => linesIn(run))
    .map((rest): Reading => ({ line: rest.next().value!, rest }))
    .sort((a, b) => (a.line < b.line ? -1 : 1))
  for (let top = heap[0]; top !== undefined; top = heap[0]) {
    yield top.line
    const next = top.rest.next()
    if (next.done === true) top = heap.pop()!
    else top.line = next.value
    if (heap.length > 0) sink(heap, top)
  }
}

/** Puts a run on top of the heap, and lets it sink to its place. */
const sink = (heap: Reading[], reading: Reading): void => {
  let at = 0
  for (let child = 1; child < heap.length; child = 2 * at + 1) {
    if (child + 1 < heap.length && heap[child + 1]!.line < heap[child]!.line) child++
    if (reading.line < heap[child]!.line) break
    heap[at] = heap[child]!
    at = child
  }
  heap[at] = reading
}
