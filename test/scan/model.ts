import * as t from 'io-ts'
import { newestVersion } from '../../src/raft/state/version.js'
import * as library from '../../streams/index.js'
import { decline } from '../../streams/store.js'
import { findings, spread, type Violation } from '../harnesses/mutations/scenarios/scenario.js'
import { now } from '../server/cluster.js'
import { type Create, ids, type Library, scanCluster } from './cluster.js'
import { progressOf } from '../progress.js'

/*
 * Deploys random releases of a ledger under faults. The state lists each applied command with the amount that its
 * release has booked. So the model needs no reducer: it compares that list with what clients and readers were told.
 */

type Booking = [id: number, amount: number]
interface Ledger {
  bookings: Booking[]
  text: string
  /** Release n adds the field `count<n>`, and each later release counts its commands there too. */
  [count: `count${number}`]: number
}
interface Command {
  id: number
  blockMs: number
  textLength: number
}

const countsOf = (release: number) => Array.from({ length: release }, (_, i) => `count${i + 1}` as const)

/** The amount of a booking is the number of its release. */
const machineOf = ({ scanMachine }: Library, release: number, style: number, block: (ms: number) => void) => {
  const counts = countsOf(release)
  const seed: Ledger = { bookings: [], text: '', ...Object.fromEntries(counts.map((name) => [name, 0])) }
  const reducer = (ledger: Ledger, { id, blockMs, textLength }: Command) => {
    if (blockMs > 0) block(blockMs)
    if (id % 7 === release % 7) throw new RangeError(`release ${release} has a bug`)
    if (scanMachine === library.scanMachine && release > 0 && id % 11 === release) return decline(release)
    const next = {
      bookings: [...ledger.bookings, [id, release]],
      text: textLength === 0 ? ledger.text : Array.from({ length: textLength }, (_, i) => `é${(id * i) % 977}`).join(''),
      ...Object.fromEntries(counts.map((name) => [name, ledger[name]! + 1])),
    }
    return style % 2 === 0 ? next : void Object.assign(ledger, next)
  }
  const fields = { bookings: t.UnknownArray, text: t.string, ...Object.fromEntries(counts.map((name) => [name, t.number])) }
  const codec = [undefined, t.type(fields), t.strict(fields)][style % 3]
  return scanMachine<Ledger, Command, unknown>(reducer as never, seed, {
    result: ({ bookings }) => bookings.at(-1),
    ...(codec && { codec: codec as never }),
  })
}

export const checks = ['stopped', 'equal states', 'outcome', 'fields', 'projection', 'progress']

/** `former` is a build of 0.5.0, which writes the log of an upgrade. `present` is the build under test. */
export const runModel = (seed: number, former?: Library, present: Library = library): ReadonlyArray<Violation> => {
  const isUpgrade = seed % 3 === 0
  const faults = seed % 4 === 1 ? { loss: 0.02, duplication: 0.05, reordering: 0.05 } : {}
  const cluster = scanCluster({
    seed: spread(seed),
    version: isUpgrade || present !== library ? 5 : newestVersion,
    tellsEnds: seed % 2 === 0,
    ...faults,
  })
  const { random, servers, network, run } = cluster
  const { say, violations } = findings()
  const below = (n: number) => Math.floor(random() * n)
  const styles = Array.from({ length: 8 }, () => below(6))
  const tuning = {
    snapshots: { everyEntries: [7, 40, 100_000][below(3)] },
    leaderWaitMs: 2_000 * below(2),
    forwardProposals: below(4) > 0,
    ...(below(2) === 0 && { maxCommandBytes: 1_000, maxUncommittedBytes: 4_000, maxLogBytes: 30_000 }),
  }
  const releases = [0, 0, 0]
  const projections = ids.map((): { ids: number[]; position?: string } => ({ ids: [] }))
  const states = new Map<number, string>()
  const endings = new Map<number, { _tag: string; result?: unknown } | null>()
  /** A replay of the log of 0.5.0 still runs the reducer, so only later indexes are compared. */
  let firstIndex = 0

  const start = (i: number, release = releases[i]!, isFormer = false) => {
    const build = (isFormer && former) || present
    const stateMachine = machineOf(build, (releases[i] = release), styles[release]!, (ms) => cluster.block(i, ms))
    const server = cluster.start(i, { ...tuning, stateMachine }, isFormer ? (former!.createRaft as unknown as Create) : undefined)
    const projection = projections[i]!
    server.changes({ after: projection.position }).subscribe({
      next: (change) => {
        if (change._tag === 'Command') projection.ids.push((change.command as Command).id)
        else
          projection.ids = library
            .json<Ledger>()
            .decode(change.data)
            .bookings.map(([id]) => id)
        projection.position = change.position
      },
      error: (error: unknown) => say('projection', String(error)),
    })
    let index = 0
    server.apply$.subscribe((msg) => (index = msg.index))
    server.value$.subscribe((value) => {
      const { bookings, text } = value as Ledger
      const state = `${String(bookings)} ${text}`
      if (index > firstIndex && (states.get(index) ?? state) !== state) say('equal states', `${server.id} differs at index ${index}`)
      states.set(index, state)
    })
  }
  const propose = (server = servers[below(3)]!, isPlain = false) => {
    const id = endings.size + 1
    const blockMs = !isPlain && below(60) === 0 ? 100 + below(1_500) : 0
    endings.set(id, null)
    progressOf(server.propose({ id, blockMs, textLength: below(25) === 0 ? below(9_000) : 0 })).subscribe((event) => {
      if (event._tag !== 'Appended' && event._tag !== 'Committed') endings.set(id, event)
    })
    return id
  }
  const load = (isPlain = false) => {
    for (let turn = 0; turn < 5; turn++) {
      for (let n = below(5); n > 0; n--) propose(undefined, isPlain)
      run(below(120))
    }
  }
  const replaceDisk = (i: number) => {
    network.heal()
    run(8_000)
    cluster.wipe(i)
    start(i)
    for (let attempt = 0, isDone = false; attempt < 20 && !isDone; attempt++) {
      const change = cluster.leader()?.changeMembership({ remove: [ids[i]!], add: [ids[i]!] })
      run(4_000)
      isDone = change !== undefined && now(change)?._tag === 'Committed'
    }
  }

  const writeOldLog = () => {
    if (former === undefined) {
      const commands = Array.from({ length: 20 }, (_, i) => ({ id: i + 1, blockMs: 0, textLength: 0 }))
      for (const { id } of commands) endings.set(id, { _tag: 'Indeterminate' })
      cluster.writeWithoutOutcomes(commands)
      return
    }
    for (const i of ids.keys()) start(i, 0, true)
    run(3_000)
    load(true)
    for (const server of servers) server.kill()
  }

  if (isUpgrade) writeOldLog()
  for (const i of ids.keys()) start(i)
  run(3_000)
  if (isUpgrade) {
    run(8_000)
    firstIndex = Math.max(...servers.map(({ state$ }) => now(state$)!.commitIndex))
  }
  let newest = 0
  const someRelease = () => (below(3) === 0 ? below(newest + 1) : (newest = Math.min(7, newest + below(2))))
  const closeAndDeploy = (i: number) => {
    servers[i]!.close()
    load()
    start(i, someRelease())
  }
  const actions = [
    closeAndDeploy,
    (i: number) => start(i, someRelease()),
    (i: number) => network.isolate(ids[i]!),
    () => network.heal(),
    () => network.heal(),
    () => run(1_500),
    (i: number) => cluster.leader()?.transferLeadership(ids[i]),
    (i: number) => (below(2) === 0 ? replaceDisk(i) : ids.forEach((_, each) => start(each, someRelease()))),
  ]
  for (let round = 0; round < 25; round++) {
    load()
    propose(cluster.leader())
    run(below(12))
    actions[below(actions.length)]!(below(3))
  }
  network.heal()
  run(30_000)
  for (const [id, ending] of endings) if (ending === null) say('progress', `command ${id} never ends`)
  for (const i of ids.keys()) start(i, newest)
  run(10_000)
  const last = [0, 1, 2].map(() => propose(cluster.leader(), true))
  run(10_000)
  if (!last.some((id) => endings.get(id)?._tag === 'Applied'))
    say('progress', `the healed cluster says ${JSON.stringify(endings.get(last[0]!))}`)

  const ledgers = cluster.values() as Ledger[]
  const ledger = ledgers[0] ?? { bookings: [], text: '' }
  const booked = new Map(ledger.bookings)
  if (new Set(ledgers.map((one) => JSON.stringify(one))).size > 1) say('equal states', 'the servers differ in the end')
  if (booked.size < ledger.bookings.length) say('outcome', 'a command was applied twice')
  for (const [id, ending] of endings) {
    if (ending?._tag === 'Overloaded') say('progress', `the short command ${id} is ${JSON.stringify(ending)}`)
    const isRight = ending?._tag === 'Applied' ? String(ending.result) === String([id, booked.get(id)]) : !booked.has(id)
    if (!isRight && ending?._tag !== 'Indeterminate')
      say('outcome', `command ${id} was ${JSON.stringify(ending)}, and has ${booked.get(id)}`)
  }
  for (const [i, name] of countsOf(newest).entries())
    if (ledger[name] !== ledger.bookings.filter(([, release]) => release > i).length) say('fields', `${name} is ${ledger[name]}`)
  for (const [i, projection] of projections.entries())
    if (String(projection.ids) !== String([...booked.keys()])) say('projection', `that of ${ids[i]} differs from the state`)
  for (const stop of cluster.stops) say('stopped', stop)
  for (const server of servers) server.kill()
  return violations()
}
