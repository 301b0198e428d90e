import { answer, json, scanMachine } from '../../streams/index.js'
import { findings, spread, type Violation } from '../harnesses/mutations/scenarios/scenario.js'
import { now } from '../server/cluster.js'
import { asReplica, ids, scanCluster, type ScanEnding } from './cluster.js'
import { type Field, type Fields, libraries } from './libraries.js'

/*
 * Deploys and rolls back random schemas, one server at a time, under elections and commands at followers. Each release
 * adds fields to commands and rows: optional ones, and ones with a constant or a random default.
 */

type Row = Record<string, string | undefined>
type Rows = { rows: Row[] }

export const schemaDeploymentChecks = ['default of a command', 'default of a row', 'invented id', 'refused', 'lost', 'stopped']

export const runSchemaDeployments = (seed: number): ReadonlyArray<Violation> => {
  const { random, start, run, servers, leader, values, stops } = scanCluster({ seed: spread(seed) })
  const { say, violations } = findings()
  const oneOf = <T>(choices: ReadonlyArray<T>): T => choices[Math.floor(random() * choices.length)]!
  const { name: library, row, rows } = libraries[seed % libraries.length]!
  const others = oneOf(['strips', 'keeps'] as const)
  let serial = 0
  const kinds: Record<string, Field> = { optional: 'optional', constant: () => 'constant', random: () => `${++serial}` }
  const added = [1, 2, 3].map((n) => `${oneOf(Object.keys(kinds))}${n}`)
  const namesOf = (release: number, kind: string) => added.slice(0, release).filter((name) => name.startsWith(kind))
  const fieldsOf = (release: number): Fields => ({
    name: 'required',
    ...Object.fromEntries(added.slice(0, release).map((name) => [name, kinds[name.slice(0, -1)]!])),
  })
  const lacking = (release: number, one: Row) => namesOf(release, 'constant').find((name) => one[name] !== 'constant')

  const releases = ids.map(() => 0)
  const deploy = (i: number, release: number) => {
    const reducer = (state: Rows, command: Row) => {
      const defaults = [...namesOf(release, 'constant'), ...namesOf(release, 'random')]
      if (defaults.some((name) => command[name] === undefined)) say('default of a command', JSON.stringify(command))
      if (state.rows.some((one) => defaults.some((name) => one[name] === undefined))) say('default of a row', 'in a reducer')
      // An optional field may be `undefined`, except for arktype.
      const fields = Object.keys(fieldsOf(release)).filter((name) => library !== 'arktype' || name in command)
      state.rows.push(Object.fromEntries(fields.map((name) => [name, command[name]])))
      return answer(null)
    }
    const schema = row(fieldsOf((releases[i] = release)), others)
    const server = start(
      i,
      { stateMachine: scanMachine(reducer, { rows: [] }, { codec: json<Rows>(rows(schema)) }), codec: json(schema) },
      asReplica(),
    )
    server.value$.subscribe((state) => (state as Rows).rows.forEach((one) => read(release, one)))
  }
  const seenIds = new Map<string, string>()
  const read = (release: number, one: Row) => {
    if (lacking(release, one) !== undefined) say('default of a row', `a reader gets ${JSON.stringify(one)}`)
    for (const name of namesOf(release, 'random')) {
      const [place, id] = [`${one['name']!} ${name}`, one[name]]
      if (id !== undefined && seenIds.getOrInsert(place, id) !== id) say('invented id', `${place} has two values`)
    }
  }

  const acknowledged: string[] = []
  const propose = (i: number, name: string) => {
    const proposal = servers[i]!.propose({ name })
    run(oneOf([1, 20, 500]))
    const end = now<ScanEnding>(proposal)
    if (end?._tag === 'Threw') say('refused', String(end.error))
    if (end?._tag === 'Applied') acknowledged.push(name)
  }

  for (const i of ids.keys()) deploy(i, 0)
  run(3_000)
  for (let step = 0; step < 40; step++) {
    const [i, dice] = [oneOf([...ids.keys()]), random()]
    if (dice < 0.3) deploy(i, oneOf([0, 1, 2, 3]))
    else if (dice < 0.45) leader()?.transferLeadership(ids[i])
    else propose(i, `row ${step}`)
    run(oneOf([0, 300, 3_000]))
  }
  // Each of these codecs accepts the stored values, so each server can write as the leader.
  run(5_000)
  for (const i of ids.keys()) {
    leader()?.transferLeadership(ids[i])
    run(3_000)
    const proposal = servers[(i + 1) % 3]!.propose({ name: `last ${i}` })
    run(1_000)
    if (leader() !== servers[i] || now(proposal)?._tag !== 'Applied') say('refused', `release ${releases[i]!} cannot write`)
  }
  for (const state of values() as Rows[])
    if (acknowledged.some((name) => state.rows.filter((one) => one['name'] === name).length !== 1)) say('lost', 'a row is missing')
  for (const stop of stops) say('stopped', stop)
  for (const server of servers) server.kill()
  return violations()
}
