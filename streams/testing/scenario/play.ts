import { type NodeId } from '../../../src/raft/ids.js'
import { memoryNetwork, type MemoryNetwork } from '../../network/memory/memoryNetwork.js'
import type { Storage } from '../../storage/storage.js'
import { VirtualScheduler } from '../../base/time/heapScheduler.js'
import { allChecks } from '../checkers/all.js'
import { Checks } from '../checkers/checker.js'
import { incarnationOf, ordinalOf } from '../simulate/names.js'
import type { Happening, Seen } from './happening.js'
import { ask } from './asking.js'
import { diskOf, seenDisk, withKnownDisks } from './parts.js'
import { crash, type Player, type Program, start } from './player.js'
import { Register } from './register.js'
import { type Steps, stepsUntil } from './runs.js'
import { noProcess, type ServerProcess, type Spawn } from './serverProcess.js'
import type { FirstLog, ServerSetup, Setup } from './setup.js'
import { checkTimeouts, scriptedRandom } from './timeouts.js'

/** The time of a run, and what its servers run. */
export interface PlayOptions {
  readonly scheduler: VirtualScheduler
  readonly programOf: (emit: (seen: Seen) => void) => Program
  readonly spawn?: Spawn
}

const registers = (): PlayOptions => ({ scheduler: new VirtualScheduler(), programOf: (emit) => new Register(emit) })

/**
 * Plays a scenario: real servers (`createRaft`) in virtual time. Returns all that happened. Throws if a property of
 * Raft does not hold.
 */
export function* play(
  setup: Setup,
  { scheduler, programOf, spawn = () => noProcess }: PlayOptions = registers(),
): Steps<ReadonlyArray<Happening>> {
  const happenings: Happening[] = []
  const { delayMs, servers, lengthMs } = setup
  const network = memoryNetwork({ scheduler, delayMs: { min: delayMs, max: delayMs } })
  const members = servers.filter(({ isMember }) => isMember).map(({ id }) => id)
  const players = new Map(
    servers.map((server): [NodeId, Actor] => {
      const emit = (seen: Seen): void => void happenings.push({ ...seen, at: scheduler.now(), id: server.id })
      let disks = 0
      const newDisk = (members: ReadonlyArray<NodeId>, log: FirstLog | null): Storage => {
        const name = setup.disks !== undefined ? incarnationOf(ordinalOf(server.id), disks++) : null
        return seenDisk(diskOf(setup.disks === 'known' ? withKnownDisks(members) : members, log, name), {
          writeMs: () => writeMs(server, scheduler.now()),
          scheduler,
          emit,
        })
      }
      const storage = newDisk(server.isMember ? members : [], server.log)
      return [
        server.id,
        { ...server, storage, newDisk: () => newDisk([], null), emit, program: programOf(emit), running: null, serverProcess: noProcess },
      ]
    }),
  )

  const stage = { ...setup, network, scheduler }
  const begin = (player: Actor): void => {
    player.serverProcess = spawn(player.id)
    player.serverProcess.enter(() => start(player, stage, scriptedRandom(player, setup.tuning.electionTimeoutMs, scheduler)))
  }
  // What is given comes first in its millisecond.
  cutAndHeal(setup, network, scheduler)
  for (const player of players.values()) {
    for (const at of player.wipedAtMs) scheduler.schedule(() => wipe(player, begin), at)
    for (const { fromMs, untilMs } of player.runs) {
      scheduler.schedule(() => begin(player), fromMs)
      if (untilMs < lengthMs) scheduler.schedule(() => crash(player), untilMs)
    }
  }
  for (const request of setup.requests) {
    const player = players.get(request.id)!
    scheduler.schedule(() => player.serverProcess.enter(() => ask(player, request)), request.at)
  }
  for (const { at, row, sign } of setup.inputs)
    for (const player of players.values()) {
      // A server that is down misses a value, but must learn of the row's end.
      const processNow = (): ServerProcess => (player.running === null ? noProcess : player.serverProcess)
      scheduler.schedule(() => processNow().enter(() => player.program.hear?.(row, sign)), at)
    }
  yield* stepsUntil(scheduler, lengthMs - 1)
  check(happenings)
  for (const server of servers) checkTimeouts(server, happenings)
  return happenings
}

/** A server of the scenario while it plays. */
interface Actor extends Player, ServerSetup {
  storage: Storage
  serverProcess: ServerProcess
  /** An empty disk for it. */
  readonly newDisk: () => Storage
}

/** The server loses its disk. If it runs, it starts again with an empty one. */
const wipe = (player: Actor, begin: (player: Actor) => void): void => {
  const wasRunning = player.running !== null
  if (wasRunning) crash(player)
  player.storage = player.newDisk()
  if (wasRunning) begin(player)
}

const cutAndHeal = ({ cuts, lengthMs }: Setup, network: MemoryNetwork, scheduler: VirtualScheduler): void => {
  // Two cuts may share a link, which is whole only after both.
  const isCut = (a: NodeId, b: NodeId): boolean =>
    cuts.some(
      ({ sides: [left, right], spans }) =>
        ((left.includes(a) && right.includes(b)) || (left.includes(b) && right.includes(a))) &&
        spans.some(({ fromMs, untilMs }) => fromMs <= scheduler.now() && scheduler.now() < untilMs),
    )
  for (const { sides, spans } of cuts) {
    const links = sides[0].flatMap((a) => sides[1].flatMap((b) => [[a, b] as const, [b, a] as const]))
    const wire = (): void => links.forEach(([a, b]) => (isCut(a, b) ? network.cutOneWay(a, b) : network.mend(a, b)))
    for (const { fromMs, untilMs } of spans) {
      scheduler.schedule(wire, fromMs)
      if (untilMs < lengthMs) scheduler.schedule(wire, untilMs)
    }
  }
}

const writeMs = ({ fsyncMs, slow }: ServerSetup, now: number): number =>
  slow.find(({ fromMs, untilMs }) => fromMs <= now && now < untilMs)?.fsyncMs ?? fsyncMs

const check = (happenings: ReadonlyArray<Happening>): void => {
  const checks = new Checks(allChecks)
  for (const happening of happenings) {
    const violation = happening._tag === 'Stepped' ? checks.see(happening.step) : null
    if (violation !== null) throw new Error(`at ${violation.at} ms: ${violation.name}\n${violation.message}`)
  }
}
