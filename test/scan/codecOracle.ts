import * as t from 'io-ts'
import { take } from 'rxjs'
import { z } from 'zod'
import * as library from '../../streams/index.js'
import { findings, spread, type Violation } from '../harnesses/mutations/scenarios/scenario.js'
import { now, seen } from '../server/cluster.js'
import { createOf, ids, type Library, scanCluster } from './cluster.js'

/*
 * Deploys wider and narrower codecs at random. A release of width n knows the first n of the optional fields of a row,
 * and fills them with the row's id. A command removes a field only if its release knows that field.
 */

const optionalFields = ['phone', 'mail', 'city']
const styles = ['t.exact', 't.exact', 'z.object', 'z.object', 't.type', 'z.looseObject'] as const

type Row = Record<string, number>
interface State {
  rows: Row[]
  byId: Record<string, Row>
}
interface Release {
  readonly width: number
  readonly style: (typeof styles)[number]
  /** A rule over all rows, so that the codec sees the whole state. */
  readonly isRefined: boolean
}

const rowsOf = ({ rows, byId }: State) => [...rows, ...Object.values(byId)]
const fieldsOf = <T>(width: number, value: T) => Object.fromEntries(optionalFields.slice(0, width).map((name) => [name, value]))
const shows = ({ width, style }: Release, field: string) =>
  style === 't.type' || style === 'z.looseObject' || optionalFields.indexOf(field) < width

const codecOf = ({ width, style, isRefined }: Release): unknown => {
  if (style === 'z.object' || style === 'z.looseObject') {
    const shape = { id: z.number(), ...fieldsOf(width, z.number().optional()), visits: z.number() }
    const row = style === 'z.object' ? z.object(shape) : z.looseObject(shape)
    const state = z.object({ rows: z.array(row), byId: z.record(z.string(), row) })
    return library.json(isRefined ? state.refine(() => true) : state)
  }
  const loose = t.intersection([t.type({ id: t.number, visits: t.number }), t.partial(fieldsOf(width, t.number))])
  const row = style === 't.exact' ? t.exact(loose) : loose
  const state = t.type({ rows: t.array(row), byId: t.record(t.string, row) })
  return isRefined ? t.union([state, t.null]) : state
}

/** Adds a row, and changes the older ones in each way that keeps their fields. Returns the deleted field. */
const reduce = (state: State, id: number, width: number): readonly [id: number, field: string] | null => {
  const row = { id, ...fieldsOf(width, id), visits: 0 }
  const { rows, byId } = state
  const [first] = rows
  if (id % 3 === 0) byId[`user${id}`] = row
  else rows.reverse().push(row)
  if (first === undefined) return null
  if (id % 2 === 0) first['visits']!++
  // A codec gives back a copy of a row with -0.
  if (id % 4 === 1) rows[0] = { ...rows[0], visits: id % 8 === 1 ? id : -0 }
  if (id % 5 === 0) byId[`moved${id}`] = rows.shift()!
  const field = optionalFields[width - 1]
  return id % 7 === 0 && field !== undefined && Reflect.deleteProperty(first, field) ? [first['id']!, field] : null
}

export const codecChecks = ['erased', 'stray', 'shown', 'progress', 'rest', 'stopped']

export const runCodecOracle = (seed: number, build: Library = library): ReadonlyArray<Violation> => {
  const cluster = scanCluster({ seed: spread(seed), ...(seed % 4 === 1 && { loss: 0.02, duplication: 0.05, reordering: 0.05 }) })
  const { random, servers, network, run, leader } = cluster
  const { say, violations } = findings()
  const below = (n: number) => Math.floor(random() * n)
  const snapshots = { everyEntries: [5, 1_000][below(2)] }
  const releases: Release[] = []
  /** The fields that an acknowledged row got, and those that any run of a reducer has deleted. */
  const acknowledged = new Map<number, ReadonlyArray<string>>()
  const deleted = new Set<string>()
  let isolated: number | null = null
  let lastId = 0

  const checkShown = (i: number, release: Release, state: State) => {
    const hidden = rowsOf(state).flatMap((row) => Reflect.ownKeys(row).filter((key) => typeof key === 'symbol' || !shows(release, key)))
    if (hidden.length > 0) say('shown', `a reader of ${ids[i]} sees ${String(hidden[0])}`)
  }
  const deploy = (i: number) => {
    const release = (releases[i] = { width: below(4), style: styles[below(styles.length)]!, isRefined: below(4) === 0 })
    const reducer = (state: State, id: number) => void deleted.add(String(reduce(state, id, release.width)))
    const result = (state: State, id: number) => rowsOf(state).find((row) => row['id'] === id)
    const stateMachine = build.scanMachine(reducer, { rows: [], byId: {} }, { codec: codecOf(release) as library.Codec<State>, result })
    const server = cluster.start(i, { stateMachine, snapshots }, createOf(build, seed % 3 === 0))
    server.value$.subscribe((state) => checkShown(i, release, state as State))
  }
  const reachable = () => [...ids.keys()].filter((i) => i !== isolated)
  const write = () => {
    for (let attempt = 0; attempt < 100; attempt++) {
      const id = ++lastId
      const [end] = cluster.send(reachable().at(-below(3))!, [id], 300)
      if (end?._tag === 'Applied') return void acknowledged.set(id, Object.keys(end.result as Row))
    }
    say('progress', `no command is applied with ${JSON.stringify(releases)}`)
  }
  const compare = (i: number) => {
    const changes = seen(servers[i]!.changes({ fromNow: true }).pipe(take(1)))
    run(300)
    const [first] = changes
    if (typeof first !== 'object' || first._tag !== 'State') return
    const rows = new Map(rowsOf(library.json<State>().decode(first.data)).map((row) => [row['id'], row]))
    for (const [id, fields] of acknowledged)
      for (const field of optionalFields) {
        const value = rows.get(id)?.[field]
        if (value !== undefined && (value !== id || !fields.includes(field))) say('stray', `row ${id} has a ${field} that is not its own`)
        if (value === undefined && fields.includes(field) && !deleted.has(`${id},${field}`))
          say('erased', `row ${id} lacks ${field} at ${ids[i]}`)
      }
  }
  const isolate = (i: number | null) => {
    network.heal()
    isolated = i
    if (i !== null) network.isolate(ids[i]!)
  }
  const deployAll = () => ids.forEach((_, i) => deploy(i))
  const transfer = (i: number) => leader()?.transferLeadership(ids[i])
  const actions = [deploy, deploy, deployAll, transfer, transfer, isolate, () => isolate(null)]

  deployAll()
  run(3_000)
  for (let round = 0; round < 12; round++) {
    for (let n = 1 + below(2); n > 0; n--) {
      actions[below(actions.length)]!(below(3))
      run([200, 500, 4_000][below(3)]!)
    }
    for (let n = 1 + below(3); n > 0; n--) write()
    for (const i of reachable()) compare(i)
  }
  isolate(null)
  deployAll()
  run(10_000)
  const termOf = () => now(servers[0]!.state$)!.currentTerm
  const term = termOf()
  for (const i of ids.keys()) compare(i)
  run(10_000)
  if (seed % 4 !== 1 && termOf() > term) say('rest', 'the lead goes in a circle')
  for (const stop of cluster.stops) say('stopped', stop)
  for (const server of servers) server.kill()
  return violations()
}
