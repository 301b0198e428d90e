import { enableMapSet, freeze, produce } from 'immer'
import * as t from 'io-ts'
import { scan, Subject } from 'rxjs'
import { z } from 'zod'
import { type Codec, createRaft, json, memoryNetwork, memoryStorage, scanMachine, VirtualScheduler } from '../streams/index.js'
import { median } from './measure.js'
import { say } from './report.js'

/* The processor time of a command at a scan's leader, beside the same reducer in a local `scan` with immer. */

interface Row {
  id: string
  name: string
  cents: number
}
type Rows = Record<string, Row>
type Buckets = Record<number, Record<number, Rows>>

/** The combinators of one library. */
interface Kit {
  readonly row: unknown
  readonly record: (row: never) => unknown
  readonly array: (row: never) => unknown
  readonly state: (rows: never) => unknown
}

const fields = { id: t.string, name: t.string, cents: t.number }
const kits = {
  none: null,
  'io-ts': { row: t.type(fields), record: (row) => t.record(t.string, row), array: t.array, state: (rows) => t.type({ rows }) },
  zod: {
    row: z.object({ id: z.string(), name: z.string(), cents: z.number() }),
    record: (row) => z.record(z.string(), row),
    array: z.array,
    state: (rows) => json(z.object({ rows })),
  },
} satisfies Record<string, Kit | null>

interface Shape<T = never> {
  readonly fill: (rows: Row[]) => unknown
  readonly change: (state: T, i: number, count: number) => unknown
  readonly schema: (kit: Kit) => unknown
  readonly needsIoTs?: true
}

const rowOf = (i: number): Row => ({ id: `user-${i}`, name: `Name ${i}`, cents: 0 })
const byId = (rows: Row[]): Array<[string, Row]> => rows.map((row) => [row.id, row])
const bucketOf = (buckets: Buckets, i: number): Rows => ((buckets[(i % 4_096) >> 6] ??= {})[i % 64] ??= {})
const list = { fill: (rows: Row[]): Row[] => rows, schema: ({ array, row }: Kit): unknown => array(row as never) }
const converting = <A, O>(base: t.Type<O>, decode: (stored: O) => A, encode: (value: A) => O): t.Mixed =>
  base.pipe(new t.Type<A, O, O>('Converted', t.UnknownRecord.is as never, (stored) => t.success(decode(stored)), encode))

const shapes = {
  nested: {
    fill: (rows) => rows.reduce<Buckets>((buckets, row, i) => ((bucketOf(buckets, i)[row.id] = row), buckets), {}),
    change: (buckets: Buckets, i) => bucketOf(buckets, i)[`user-${i}`]!.cents++,
    schema: ({ record, row }) => record(record(record(row as never) as never) as never),
  },
  record: {
    fill: (rows) => Object.fromEntries(byId(rows)),
    change: (rows: Rows, i) => rows[`user-${i}`]!.cents++,
    schema: ({ record, row }) => record(row as never),
  },
  push: { ...list, change: (rows: Row[], i, count) => (rows.length > 1.1 * count ? rows.pop() : rows.push(rowOf(i))) },
  transfer: { ...list, change: (rows: Row[], i, count) => [rows[i]!.cents--, rows[(i + (count >> 1)) % count]!.cents++] },
  queue: { ...list, change: (rows: Row[], i) => [rows.shift(), rows.push(rowOf(i))] },
  dates: {
    fill: (rows) => rows.map((row) => ({ ...row, at: new Date(0) })),
    change: (rows: Row[], i) => rows[i]!.cents++,
    schema: () =>
      t.array(
        t.type({
          ...fields,
          at: converting(
            t.string,
            (text) => new Date(text),
            (date) => date.toISOString(),
          ),
        }),
      ),
    needsIoTs: true,
  },
  map: {
    fill: (rows) => new Map(byId(rows)),
    change: (rows: Map<string, Row>, i) => rows.get(`user-${i}`)!.cents++,
    schema: () =>
      converting(
        t.array(t.tuple([t.string, t.type(fields)])),
        (pairs) => new Map(pairs),
        (map) => [...map],
      ),
    needsIoTs: true,
  },
} satisfies Record<string, Shape>

const cpuMs = (): number => (({ user, system }) => (user + system) / 1_000)(process.cpuUsage())

/** `run` does some commands, and returns their number. */
const msPerCommand = (run: () => number): number => {
  const begunAt = cpuMs()
  let commands = 0
  do commands += run()
  while (cpuMs() - begunAt < 150)
  return (cpuMs() - begunAt) / commands
}

type State = { rows: unknown }
interface Cost {
  readonly local: number
  readonly leader: number
}

/** The leader is a sole voter in virtual time, with 16 clients. Both take three turns, and the least counts. */
const costOf = (shape: Shape, kit: Kit | null, count: number): Cost => {
  const filled = (rows: number): State => ({ rows: shape.fill(Array.from({ length: rows }, (_, i) => rowOf(i))) })
  const change = (state: State, i: number): void => void shape.change(state.rows as never, i, count)
  let dice = 1
  const nextRow = (): number => (dice = (dice * 48_271) % 2_147_483_647) % count

  const command$ = new Subject<number>()
  command$.pipe(scan((state, i) => produce(state, (draft) => change(draft, i)), freeze(filled(count), true))).subscribe()
  const runLocal = (): number => {
    command$.next(nextRow())
    return 1
  }

  const options = kit === null ? {} : { codec: kit.state(shape.schema(kit) as never) as Codec<State> }
  const stateMachine = scanMachine((state: State, i: number) => (i < 0 ? filled(count) : change(state, i)), filled(0), options)
  const scheduler = new VirtualScheduler()
  const server = createRaft({
    id: 'n1',
    network: memoryNetwork({ scheduler }).join('n1'),
    storage: memoryStorage(['n1']),
    stateMachine,
    scheduler,
  })
  const send = (commands: ReadonlyArray<number>): number => {
    let open = commands.length
    for (const command of commands) server.propose(command).subscribe(({ _tag }) => _tag === 'Applied' && open--)
    for (const end = scheduler.now() + 60_000; open > 0;) {
      if (scheduler.now() > end) throw new Error('The scan has not applied its commands.')
      scheduler.runUntil(scheduler.now() + 1)
    }
    return commands.length
  }
  server.start()
  scheduler.runUntil(2_000)
  send([-1])
  scheduler.runUntil(scheduler.now() + 200)
  const runLeader = (): number => send(Array.from({ length: 16 }, nextRow))
  const turns = [1, 2, 3].map((): Cost => ({ local: msPerCommand(runLocal), leader: msPerCommand(runLeader) }))
  server.kill()
  return { local: Math.min(...turns.map(({ local }) => local)), leader: Math.min(...turns.map(({ leader }) => leader)) }
}

/** Each figure is the median of three runs. */
export const scanCost = (): Record<string, Cost> => {
  enableMapSet()
  say('\nscan: processor ms of a command, in a local scan with immer and at a leader')
  const scenes = Object.entries<Shape>(shapes).flatMap(([name, shape]) =>
    Object.entries<Kit | null>(kits)
      .filter(([codec]) => shape.needsIoTs !== true || codec === 'io-ts')
      .flatMap(([codec, kit]) =>
        (name === 'nested' ? [10_000, 100_000] : [10_000]).map((rows) => ({ title: `${name}, ${codec}, ${rows}`, shape, kit, rows })),
      ),
  )
  const figures: Record<string, Cost> = {}
  for (const { title, shape, kit, rows } of scenes) {
    const runs = [1, 2, 3].map(() => costOf(shape, kit, rows))
    const { local, leader } = (figures[title] = {
      local: median(runs.map((run) => run.local)),
      leader: median(runs.map((run) => run.leader)),
    })
    say(
      `  ${title.padEnd(24)} ${local.toPrecision(2).padStart(7)} ${leader.toPrecision(2).padStart(7)}: ${(leader / local).toFixed(1)} times`,
    )
  }
  const ratios = Object.entries(figures).flatMap(([title, { local, leader }]) => (title.endsWith(' 10000') ? Math.log(leader / local) : []))
  say(`  geometric mean with 10,000 rows: ${Math.exp(ratios.reduce((sum, ratio) => sum + ratio) / ratios.length).toFixed(1)} times`)
  return figures
}
