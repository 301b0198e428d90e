import type { StateChange } from '../../../store/read/changes.js'
import type { History } from './history.js'

/** A reader of `changes` that keeps its position on the volume of its replica, and goes on there after a restart. */
export class Reader {
  position: string | undefined
  /** The number of moments that it has passed. */
  count = 1
  /** A reader reduces the log by itself, so it may be ahead of all replicas. */
  private readonly unjudged: StateChange<unknown>[] = []

  take(change: StateChange<unknown>): void {
    this.position = change.position
    this.unjudged.push(change)
  }

  /** Says where it has missed or repeated a change; null if it has not. */
  gapIn(history: History): string | null {
    while ((this.unjudged[0]?.index ?? Infinity) <= history.appliedIndex) {
      const { _tag, index, position } = this.unjudged.shift()!
      const expected = history.moments[this.count]?.position
      if (_tag === 'Command' ? position !== expected : history.countUpTo(index) < this.count)
        return `\`changes\` gives ${position} where the log has ${expected ?? 'nothing more'}.`
      this.count = _tag === 'Command' ? this.count + 1 : history.countUpTo(index)
    }
    return null
  }
}
