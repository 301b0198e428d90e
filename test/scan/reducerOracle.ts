import { produce } from 'immer'
import { from, scan, toArray } from 'rxjs'
import * as library from '../../streams/index.js'
import { seeded } from '../../streams/testing/random.js'
import { findings, spread, type Violation } from '../harnesses/mutations/scenarios/scenario.js'
import { now } from '../server/cluster.js'
import { createOf, type Library, scanCluster } from './cluster.js'

/* Compares a `scanMachine` with RxJS's `scan` and immer. Each command is the seed of a random, pure reducer. */

type Parts = Record<string, unknown>
type Below = (n: number) => number
interface Command {
  readonly seed: number
  note?: unknown
}

const keys = ['a', 'b', 'c', 'd', '0', '7', '', '$', '$#92', '$bytes', 'x\\', 'x"', 'x\n', 'é']
const leaves = [0, 1, 2, -1.5, true, null, '', 'a"$#', 'long'.repeat(300)]

const isObject = (value: unknown): value is Parts => typeof value === 'object' && value !== null
const diceOf = (seed: number): Below => {
  const random = seeded(spread(seed))
  return (n) => Math.floor(random() * n)
}

const valueOf = (below: Below, depth: number): unknown => {
  if (depth === 0 || below(4) === 0) return leaves[below(leaves.length)]
  // Rows that resemble each other can be mixed up, and many of them make a patch replace their parent.
  const rows = below(5) === 0 ? Array.from({ length: [4, 90][below(2)]! }, (_, n) => ({ n, tags: [] })) : null
  const items = rows ?? Array.from({ length: below(5) }, () => valueOf(below, depth - 1))
  return below(2) === 0 ? items : Object.fromEntries(items.map((item, i) => [rows ? `row${i}` : keys[below(keys.length)]!, item]))
}

/** Makes one random change below `parent`. `reordered` gets the path of an array whose items it has moved. */
const change = (parent: Parts, key: string, path: string, below: Below, reordered: Set<string>): unknown => {
  const part = parent[key]
  if (!isObject(part)) return (parent[key] = valueOf(below, 3))
  const names = Object.keys(part)
  const name = names[below(names.length)]
  if (name !== undefined && below(2) === 0) return change(part, name, `${path}/${name}`, below, reordered)
  const fresh = valueOf(below, 2)
  const count = () =>
    Object.values(part)
      .filter(isObject)
      .forEach((row) => typeof row['n'] === 'number' && row['n']++)
  const moving = (move: () => unknown) => () => [reordered.add(path), move()]
  const newKey = keys[below(keys.length)]!
  const changes = Array.isArray(part)
    ? [
        () => part.push(fresh),
        () => void part.pop(),
        () => (parent[key] = part.map((item: unknown) => (isObject(item) && !Array.isArray(item) ? { ...item } : item))),
        moving(() => void part.reverse()),
        moving(() => void part.splice(below(part.length), below(3), fresh)),
      ]
    : [
        () => (part[newKey] = fresh),
        () => Reflect.deleteProperty(part, name ?? ''),
        () => (parent[key] = { [newKey]: fresh, ...part }),
        () => (parent[key] = Object.fromEntries(Object.entries(part).reverse())),
      ]
  const chosen: () => unknown = changes[below(changes.length + 2)] ?? count
  return chosen()
}

const reduce = (draft: Parts, command: Command, reordered = new Set<string>()): void => {
  const below = diceOf(command.seed)
  for (let n = below(4); n > 0; n--) {
    const key = keys[below(3)]!
    change(draft, key, `/${key}`, below, reordered)
  }
  if (below(3) === 0) command.note = valueOf(below, 2)
}

const result = (state: Parts, { note = null }: Command, previous: Parts) => [note, state['a'], previous['b']]

type Step = readonly [before: unknown, after: unknown]

/** The paths of the parts that have kept their identity in the model, and not at a server. */
const copiesIn = (model: Step, actual: Step, reordered: ReadonlySet<string>, path = ''): ReadonlyArray<string> => {
  if (![...model, ...actual].every(isObject) || reordered.has(path)) return []
  if (model[0] === model[1]) return actual[0] === actual[1] ? [] : [path]
  const at = ([before, after]: Step, key: string): Step => [(before as Parts)[key], (after as Parts)[key]]
  return Object.keys(model[1] as Parts).flatMap((key) => copiesIn(at(model, key), at(actual, key), reordered, `${path}/${key}`))
}

export const reducerChecks = ['value', 'result', 'identity', 'stopped']

export const runReducerOracle = (seed: number, build: Library = library): ReadonlyArray<Violation> => {
  const { say, violations } = findings()
  const below = diceOf(seed)
  const first: Parts = { a: valueOf(below, 3), b: valueOf(below, 3), c: valueOf(below, 3) }
  const seeds = Array.from({ length: 40 }, () => below(1e9))
  const stepOf = ({ state: previous }: { state: Parts }, ofCommand: number) => {
    const command = { seed: ofCommand }
    const reordered = new Set<string>()
    const state = produce(previous, (draft) => reduce(draft, command, reordered))
    return { ofCommand, previous, state, reordered, selected: result(state, command, previous) }
  }
  const steps = now(from(seeds).pipe(scan<number, ReturnType<typeof stepOf>, { state: Parts }>(stepOf, { state: first }), toArray()))!

  const cluster = scanCluster({ seed: spread(seed) })
  const stateMachine = build.scanMachine((draft: Parts, command: Command) => reduce(draft, command), first, { result })
  const options = { stateMachine, snapshots: { everyEntries: 7 } }
  cluster.deploy(options, createOf(build))
  for (const [n, { ofCommand, previous, state, reordered, selected }] of steps.entries()) {
    if (below(12) === 0) {
      cluster.start(below(3), options, createOf(build))
      cluster.run(3_000)
    }
    const before = cluster.values()
    const [end] = cluster.send(below(3), [{ seed: ofCommand }])
    if (end?._tag !== 'Applied' || JSON.stringify(end.result) !== JSON.stringify(selected))
      say('result', `command ${n} differs (${end?._tag})`)
    for (const [i, value] of cluster.values().entries()) {
      if (JSON.stringify(value) !== JSON.stringify(state)) say('value', `n${i + 1} differs after command ${n}`)
      for (const path of copiesIn([previous, state], [before[i], value], reordered))
        say('identity', `command ${n} has copied ${path} at n${i + 1}`)
    }
  }
  for (const stop of cluster.stops) say('stopped', stop)
  for (const server of cluster.servers) server.kill()
  return violations()
}
