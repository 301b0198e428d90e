import { before, type NodeId } from '../../../src/raft/ids.js'
import { membersOf } from '../../../src/raft/state/configuration.js'
import { isCopy, lastRunOf } from '../../../src/raft/state/runs.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Machine, World } from './world.js'

/** A ready replica has answered a read that was asked so long ago at most. */
const staleMs = 5_000

/** Judges what the replicas of a world promise about readiness, removals and copies. */
export class Promises {
  /** The time at which each write was acknowledged. */
  readonly written = new Map<string, number>()
  /** The disks whose removal was acknowledged. */
  readonly removed = new Set<string>()
  readonly clones = new Set<Machine>()

  constructor(
    private readonly world: World,
    private readonly say: (check: 'ready' | 'stays out' | 'no copy', why: string) => void,
  ) {}

  judge(): void {
    const { world, say } = this
    for (const machine of world.machines) {
      const { id, disk, store } = machine
      if (this.removed.has(disk.incarnation) && world.isMember(machine)) say('stays out', `${id} was removed, and is a member`)
      if (!world.isReady(machine)) continue
      if (id <= 'n3' && world.isMember(machine) && !world.voters().includes(id)) say('ready', `the founder ${id} is ready without a vote`)
      const state = store!.getState().writes.split(' ')
      for (const [token, at] of this.written) if (world.now - at > staleMs && !state.includes(token)) say('ready', `${id} lacks ${token}`)
    }
  }

  /** A leader has a new configuration. It may follow a clone only while it does not know that it is one. */
  appended({ log, lastRuns, currentTerm }: Server): void {
    const { configurationIndex: index } = log
    if (index <= log.base.index || log.termAt(index) !== currentTerm) return
    const [had, has] = [before(index), index].map((at) => membersOf(log.configurationAt(at)).map(({ peerAddress }) => peerAddress?.host))
    for (const clone of this.clones) {
      const [run, last] = [this.world.runs.get(clone), lastRunOf(lastRuns, clone.id as NodeId, clone.disk.incarnation)]
      if (run !== undefined && last !== null && isCopy(run, last) && has!.includes(clone.ip) && !had!.includes(clone.ip))
        this.say('no copy', `${clone.id} has the address of its copy`)
    }
  }
}
