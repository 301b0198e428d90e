import type { Apply, Restore } from '../../src/raft/effect.js'
import { after, type LogIndex, type Term } from '../../src/raft/ids.js'

interface CommandRun {
  readonly apply: Apply
  given: number
  answered: number
}

/** Takes one command. */
type Give = (index: LogIndex, term: Term, command: Uint8Array) => void

/** Commands and snapshots that have no complete answer yet, in order. The core bounds them (`maxApplying`). */
export class ApplyQueue {
  /** Oldest first. The runs after the first snapshot wait for it. */
  #runs: CommandRun[] = []
  readonly #restores: { readonly restore: Restore; readonly runs: CommandRun[] }[] = []
  /** The position in `runs` of the first run that was not given completely. */
  #giving = 0

  add(effect: Apply | Restore): void {
    if (effect._tag === 'Restore') this.#restores.push({ restore: effect, runs: [] })
    else (this.#restores.at(-1)?.runs ?? this.#runs).push({ apply: effect, given: 0, answered: 0 })
  }

  /** Gives up to `max` commands, while `goesOn` is true. Answers how many more it could have given. */
  giveTo(give: Give, max: number, goesOn: () => boolean): number {
    let left = max
    while (this.#giving < this.#runs.length && left > 0 && goesOn()) {
      const run = this.#runs[this.#giving]!
      const { firstIndex, entries } = run.apply
      while (run.given < entries.length && left > 0 && goesOn()) {
        const { term, command } = entries[run.given]!
        give(after(firstIndex, run.given++), term, command)
        left--
      }
      if (run.given === entries.length) this.#giving++
    }
    return left
  }

  /** True if `giveTo` has more commands. */
  get hasUngiven(): boolean {
    return this.#giving < this.#runs.length
  }

  /** The index that must be answered next; null if the state machine owes no answer. */
  get expected(): LogIndex | null {
    const run = this.#runs[0]
    return run === undefined || run.answered === run.given ? null : after(run.apply.firstIndex, run.answered)
  }

  /** Notes the answer for the expected index. Returns the term of its entry. */
  answered(): Term {
    const run = this.#runs[0]!
    const { term } = run.apply.entries[run.answered]!
    if (++run.answered === run.apply.entries.length) {
      this.#runs.shift()
      this.#giving--
    }
    return term
  }

  /** The snapshot that is next, if all commands before it are answered. */
  get restore(): Restore | null {
    return this.#runs.length > 0 ? null : (this.#restores[0]?.restore ?? null)
  }

  /** The state machine begins with that snapshot, so the commands after it are next. */
  restored(): void {
    this.#runs = this.#restores.shift()?.runs ?? []
    this.#giving = 0
  }
}
