import type { SchedulerLike } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { memoryStorage } from '../../storage/memory/memoryStorage.js'
import type { Storage } from '../../storage/storage.js'
import { seeded } from '../random.js'
import type { Seen } from '../scenario/happening.js'
import { seenDisk, withKnownDisks } from '../scenario/parts.js'
import type { Player } from '../scenario/player.js'
import { Register } from '../scenario/register.js'
import { incarnationOf, ordinalOf } from '../simulate/names.js'
import { maxServers, type Script } from './script.js'

/** A time that was drawn for an election timer, and its end. */
export interface Timer {
  readonly fromMs: number
  readonly untilMs: number
}

/** A machine of the playground: its server, its disk, and what was done to them. */
export class PlaygroundMachine implements Player {
  running: Player['running'] = null
  readonly program: Register
  storage: Storage
  fsyncMs: number
  /** Those that are cut off still hear each other. */
  isCutOff = false
  /** The election timer as it was armed last. */
  timer: Timer | null = null
  private disks = 0
  /** The timeouts of all its runs. */
  private readonly random: () => number

  constructor(
    readonly id: NodeId,
    /** The first members; none for a server that waits for a leader to add it. */
    members: ReadonlyArray<NodeId>,
    private readonly script: Script,
    private readonly scheduler: SchedulerLike,
    readonly emit: (seen: Seen) => void,
  ) {
    this.fsyncMs = script.fsyncMs
    this.random = seeded(script.seed * (maxServers + 1) + ordinalOf(id))
    this.program = new Register(emit)
    this.storage = this.newDisk(members)
  }

  /** An empty disk replaces the old one. */
  wipe(): void {
    this.storage = this.newDisk([])
  }

  /**
   * The random numbers for one run of the server. The first number is that of its first message, and each other one a
   * timeout.
   */
  randomForRun(): () => number {
    const { min, max } = this.script.electionTimeoutMs
    let isFirst = true
    return () => {
      const drawn = this.random()
      const fromMs = this.scheduler.now()
      if (!isFirst) this.timer = { fromMs, untilMs: fromMs + min + Math.floor(drawn * (max - min + 1)) }
      isFirst = false
      return drawn
    }
  }

  private newDisk(members: ReadonlyArray<NodeId>): Storage {
    const incarnation = incarnationOf(ordinalOf(this.id), this.disks++)
    return seenDisk(memoryStorage(withKnownDisks(members), { incarnation }), {
      writeMs: () => this.fsyncMs,
      scheduler: this.scheduler,
      emit: this.emit,
    })
  }
}
