import { hasCommand } from '../../../src/raft/annotated.js'
import type { ClusterRecord } from './record.js'

/** I16: a watcher gets each command in order, without a gap and none twice, also after a change of server. */
export class WatchInOrder {
  readonly name = 'a watch misses nothing, and gets nothing twice'
  private reached = 0

  constructor(private readonly record: ClusterRecord) {}

  /** The index after which it goes on. */
  get next(): number {
    return this.reached + 1
  }

  /** The earlier commands are in the snapshot that a server begins with, so the watcher cannot see them. */
  skip(base: number): void {
    this.reached = Math.max(this.reached, base)
  }

  see(index: number): string | null {
    if (index <= this.reached) return `it gets ${index} after ${this.reached}`
    for (let missed = this.reached + 1; missed < index; missed++) {
      const entry = this.record.committed.at(missed)?.entry
      if (entry?.kind === 'command' && hasCommand(entry.command)) return `it gets ${index} and missed ${missed}`
    }
    this.reached = index
    return null
  }
}
