import type { NodeId } from '../../../../src/raft/ids.js'
import { oneOf, some, whole } from '../../simulate/random.js'
import type { Row } from '../file.js'
import type { Setup } from '../setup.js'

/** The faults that a search can try. */
export const marbleFaults = ['partition', 'crash'] as const
export type MarbleFault = (typeof marbleFaults)[number]

/** Something that a search adds to a diagram, in the row of that name. `from` and `until` count columns. */
export type Choice = { readonly row: string } & (
  | { readonly _tag: 'Timeouts'; readonly timeoutsMs: ReadonlyArray<number> }
  | { readonly _tag: 'Command'; readonly from: number; readonly letter: string }
  | { readonly _tag: 'Partition' | 'Crash'; readonly from: number; readonly until: number }
)

/** The choices of one run. */
export type Plan = ReadonlyArray<Choice>

/** What a search chooses from. */
export interface Space {
  readonly setup: Setup
  readonly columnMs: number
  readonly faults: ReadonlyArray<MarbleFault>
  readonly letters: ReadonlyArray<string>
}

const columnsPerFault = 20
const columnsPerCommand = 4

/** Draws a plan. Its last quarter has no faults and no commands, so that the cluster can recover. */
export const drawPlan = (random: () => number, space: Space): Plan => {
  const { setup, columnMs, faults, letters } = space
  const ids = setup.servers.map(({ id }) => id)
  const last = Math.max(2, Math.floor((setup.lengthMs / columnMs) * 0.75))
  const several = (every: number, draw: (from: number) => Choice): Plan =>
    Array.from({ length: whole(random, { min: 1, max: Math.ceil(last / every) }) }, () => draw(whole(random, { min: 1, max: last - 1 })))
  const fault = (from: number): Choice => {
    const until = whole(random, { min: from + 1, max: last })
    return oneOf(random, faults) === 'crash'
      ? { _tag: 'Crash', row: `${oneOf(random, ids)} runs`, from, until }
      : { _tag: 'Partition', row: drawSides(random, ids), from, until }
  }
  const command = (from: number): Choice => ({ _tag: 'Command', row: `${oneOf(random, ids)} client`, from, letter: oneOf(random, letters) })
  return [
    ...drawTimeouts(random, space),
    ...(faults.length === 0 ? [] : several(columnsPerFault, fault)),
    ...(letters.length === 0 ? [] : several(columnsPerCommand, command)),
  ]
}

/** A minority or a half that is cut off, or sometimes one link. */
const drawSides = (random: () => number, ids: ReadonlyArray<NodeId>): string => {
  const order = some(random, ids, ids.length)
  const size = whole(random, { min: 1, max: ids.length >> 1 })
  const sides = random() < 0.2 ? [order.slice(0, 1), order.slice(1, 2)] : [order.slice(0, size), order.slice(size)]
  return sides.map((side) => side.sort().join(' ')).join(' | ')
}

/** The first timeout of each server, and the one that repeats. Those differ: equal ones could split every vote. */
const drawTimeouts = (random: () => number, { setup: { servers, tuning }, columnMs }: Space): Plan => {
  const { min, max } = tuning.electionTimeoutMs
  const stepMs = (max - min) / columnMs < servers.length ? 1 : columnMs
  const allMs = Array.from({ length: Math.floor((max - min) / stepMs) + 1 }, (_, i) => min + i * stepMs)
  const laterMs = some(random, allMs, servers.length)
  return servers.map(({ id }, i) => ({
    _tag: 'Timeouts',
    row: `${id} timeout`,
    timeoutsMs: [oneOf(random, allMs), laterMs[i % laterMs.length]!],
  }))
}

/** A plan as the rows of a diagram with this many columns. */
export const rowsOfPlan = (plan: Plan, columns: number): ReadonlyArray<Row> =>
  [...new Set(plan.map(({ row }) => row))].map((name) => ({
    name,
    text: textOf(
      plan.filter(({ row }) => row === name),
      columns,
    ),
    line: 0,
  }))

const textOf = (choices: Plan, columns: number): string => {
  const first = choices[0]!
  const write = (signAt: (column: number) => string | undefined): string =>
    Array.from({ length: columns }, (_, column) => signAt(column) ?? '-').join('')
  const isFaulty = (column: number): boolean =>
    choices.some((choice) => 'until' in choice && choice.from <= column && column < choice.until)
  switch (first._tag) {
    case 'Timeouts':
      return first.timeoutsMs.map((ms) => `${ms}ms`).join(' ')
    case 'Command':
      return write((column) => choices.filter((choice) => choice._tag === 'Command').find(({ from }) => from === column)?.letter)
    case 'Partition':
      return write(edgesOf(isFaulty))
    case 'Crash':
      return write(edgesOf((column) => column >= 0 && !isFaulty(column)))
  }
}

/** `^` where something begins to hold, and `!` where it ends. */
const edgesOf =
  (holds: (column: number) => boolean) =>
  (column: number): string | undefined => {
    if (holds(column) === holds(column - 1)) return undefined
    return holds(column) ? '^' : '!'
  }
