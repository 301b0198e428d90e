import * as t from 'io-ts'
import { z } from 'zod'
import * as library from '../../../streams/index.js'
import { findings, spread, type Violation } from '../../harnesses/mutations/scenarios/scenario.js'
import { now } from '../server/cluster.js'
import { createOf, ids, type Library, scanCluster } from './cluster.js'

/*
 * Deploys wider and narrower codecs at random. A release of width n knows the first n of the optional fields of a row,
 * and fills them in each row that it adds. No command removes a field, so each missing one was erased by a codec.
 */

const optionalFields = ['phone', 'mail', 'city']
const styles = ['t.exact', 't.exact', 'z.object', 'z.object', 't.type', 'z.looseObject'] as const

type Row = Readonly<Record<string, number>>
interface State {
  rows: Row[]
  byId: Record<string, Row>
}
interface Release {
  readonly width: number
  readonly style: (typeof styles)[number]
}

const rowsOf = ({ rows, byId }: State) => [...rows, ...Object.values(byId)]
const fieldsOf = <T>(width: number, value: T) => Object.fromEntries(optionalFields.slice(0, width).map((name) => [name, value]))
const keeps = ({ width, style }: Release, field: string) =>
  style === 't.type' || style === 'z.looseObject' || optionalFields.indexOf(field) < width

const codecOf = ({ width, style }: Release): unknown => {
  if (style === 'z.object' || style === 'z.looseObject') {
    const shape = { id: z.number(), ...fieldsOf(width, z.number().optional()) }
    const row = style === 'z.object' ? z.object(shape) : z.looseObject(shape)
    return library.json(z.object({ rows: z.array(row), byId: z.record(z.string(), row) }))
  }
  const loose = t.intersection([t.type({ id: t.number }), t.partial(fieldsOf(width, t.number))])
  const row = style === 't.exact' ? t.exact(loose) : loose
  return t.type({ rows: t.array(row), byId: t.record(t.string, row) })
}

export const codecChecks = ['erased', 'silent', 'stripped', 'progress', 'rest', 'stopped']

export const runCodecOracle = (seed: number, build: Library = library): ReadonlyArray<Violation> => {
  const cluster = scanCluster({ seed: spread(seed), ...(seed % 4 === 1 && { loss: 0.02, duplication: 0.05, reordering: 0.05 }) })
  const { random, servers, network, run, leader, warnings } = cluster
  const { say, violations } = findings()
  const below = (n: number) => Math.floor(random() * n)
  const snapshots = { everyEntries: [5, 1_000][below(2)] }
  const releases: Release[] = []
  /** The acknowledged rows, without the fields that were rightly erased. */
  const expected = new Map<number, Row>()
  let isolated: number | null = null
  let lastId = 0

  const deploy = (i: number) => {
    const release = (releases[i] = { width: below(4), style: styles[below(styles.length)]! })
    const checkSeen = (state: State) => {
      const field = rowsOf(state)
        .flatMap((row) => Object.keys(row))
        .find((name) => !keeps(release, name))
      if (release.style === 't.exact' && field !== undefined) say('stripped', `the code of ${ids[i]} sees ${field}`)
    }
    const reducer = (state: State, id: number) => {
      checkSeen(state)
      const row = { id, ...fieldsOf(release.width, id) }
      if (id % 3 === 0) state.byId[`user${id}`] = row
      else state.rows.reverse().push(row)
    }
    const result = (state: State, id: number, previous: State) => {
      for (const seen of [state, previous]) checkSeen(seen)
      return rowsOf(state).find((row) => row['id'] === id)
    }
    const stateMachine = build.scanMachine(reducer, { rows: [], byId: {} }, { codec: codecOf(release) as library.Codec<State>, result })
    cluster.start(i, { stateMachine, snapshots }, createOf(build, seed % 3 === 0))
  }
  const reachable = () => [...ids.keys()].filter((i) => i !== isolated)
  const write = () => {
    for (let attempt = 0; attempt < 100; attempt++) {
      const id = ++lastId
      const [end] = cluster.send(reachable().at(-below(3))!, [id], 300)
      if (end?._tag === 'Applied') return void expected.set(id, end.result as Row)
    }
    say('progress', `no command is applied with ${JSON.stringify(releases)}`)
  }
  /** A field that no reachable voter keeps may be erased, so only the others are compared. */
  const compare = () => {
    const widthOf = (i: number) => optionalFields.filter((field) => keeps(releases[i]!, field)).length
    const widest = reachable().sort((a, b) => widthOf(b) - widthOf(a))[0]!
    const rows = new Map(rowsOf(now(servers[widest]!.value$) as State).map((row) => [row['id'], row]))
    for (const [id, row] of expected) {
      for (const field of Object.keys(row))
        if (!keeps(releases[widest]!, field)) {
          if (!warnings.some((line) => line.includes('erases') && line.includes(`*.${field}`))) say('silent', `no warning names ${field}`)
        } else if (rows.get(id)?.[field] !== id) say('erased', `row ${id} has lost ${field}, which ${ids[widest]} keeps`)
      expected.set(id, Object.fromEntries(Object.entries(row).filter(([field]) => keeps(releases[widest]!, field))))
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
      // A leader needs a few heartbeats to notice a voter that has just returned.
      run([200, 500, 4_000][below(3)]!)
    }
    write()
    run(1_500)
    compare()
  }
  isolate(null)
  deployAll()
  run(10_000)
  const termOf = () => now(servers[0]!.state$)!.currentTerm
  const term = termOf()
  run(10_000)
  if (termOf() > term + (seed % 4 === 1 ? 3 : 0)) say('rest', 'the lead goes in a circle')
  if (warnings.some((line) => /user\d/.test(line))) say('silent', "a warning shows a user's key")
  for (const stop of cluster.stops) say('stopped', stop)
  for (const server of servers) server.kill()
  return violations()
}
