import type { ApplyMsg } from '../../../streams/lab.js'
import { json } from '../../../streams/wire/codec.js'
import type { Command } from '../subject.js'

/** The commands that one server has applied, by index. They survive its crashes, so every answer counts. */
class Applied {
  readonly commands: (Command | undefined)[] = []
  last = 0
}

interface ServiceState {
  readonly index: number
  /** The commands at 1, 2, … */
  readonly values: ReadonlyArray<Command>
}

const snapshots = json<ServiceState>()

/**
 * The services of all servers: they keep what is applied. Every apply is compared with the applies of all others at
 * that index, and must follow the one before. The answers are sentences that say what was wrong; null if all is well.
 */
export class Services {
  private readonly applied: ReadonlyArray<Applied>
  /** The command that was first applied at each index. */
  private readonly agreed: (Command | undefined)[] = []

  constructor(servers: number) {
    this.applied = Array.from({ length: servers }, () => new Applied())
  }

  /** The service of server `i` begins again, from the snapshot on its disk; null if it has none. */
  restart(i: number, snapshot: Uint8Array | null): string | null {
    this.applied[i]!.last = 0
    return snapshot === null ? null : this.install(i, snapshot, null)
  }

  take(i: number, msg: ApplyMsg<Command>): string | null {
    if (msg.snapshotValid) return this.install(i, msg.snapshot, msg.snapshotIndex)
    const { commandIndex: index, command } = msg
    const { last } = this.applied[i]!
    return index === last + 1 ? this.apply(i, index, command) : `server ${i} applied index ${index} where ${last + 1} was next`
  }

  /** The service's state for `snapshot`: everything that was applied so far. */
  snapshotAt(i: number, index: number): Uint8Array {
    return snapshots.encode({ index, values: this.applied[i]!.commands.slice(1, index + 1) as ReadonlyArray<Command> })
  }

  /** The number of servers that applied something at `index`. */
  countAt(index: number): number {
    let count = 0
    for (const { commands } of this.applied) if (commands[index] !== undefined) count++
    return count
  }

  /** The command that was applied at `index`. */
  commandAt(index: number): Command | undefined {
    return this.agreed[index]
  }

  /** The highest index that any server applied. */
  get lastIndex(): number {
    return Math.max(0, this.agreed.length - 1)
  }

  private apply(i: number, index: number, command: Command): string | null {
    const agreed = this.agreed[index]
    if (agreed === undefined) this.agreed[index] = command
    const applied = this.applied[i]!
    applied.commands[index] = command
    applied.last = index
    return agreed === undefined || agreed === command
      ? null
      : `server ${i} applied ${show(command)} at index ${index}, where another applied ${show(agreed)}`
  }

  /**
   * Continues the service from a snapshot. Raft delivered it for the index `claimed`, or the server found it on its
   * disk.
   */
  private install(i: number, snapshot: Uint8Array, claimed: number | null): string | null {
    const { index, values } = snapshots.decode(snapshot)
    const { last } = this.applied[i]!
    if (claimed !== null && claimed !== index) return `server ${i} installed a snapshot of ${index} as one of ${claimed}`
    if (index <= last) return `server ${i} went back from ${last} to a snapshot of ${index}`
    return values.map((command, position) => this.apply(i, position + 1, command)).find((wrong) => wrong !== null) ?? null
  }
}

export const show = (command: Command): string =>
  typeof command === 'string' && command.length > 12 ? `${command.slice(0, 12)}…` : `${command}`
