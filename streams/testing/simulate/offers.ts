import { contentIn, hasCommand } from '../../../src/raft/annotated.js'
import type { Codec } from '../../wire/codec.js'
import type { Committed } from '../checkers/record.js'
import type { Window } from '../checkers/window.js'
import type { BrokenProperty } from './violation.js'

/**
 * Compares the proposed commands with the log. "Nothing was appended" is a promise: only with it can a client safely
 * propose a command again (§8).
 */
export class Offers {
  /** Proposals that have not ended. */
  open = 0
  /** How many times a command may be in the log, by its bytes: as many times as it was proposed and not refused. */
  private readonly mayStand = new Map<string, number>()

  constructor(private readonly codec: Codec<unknown>) {}

  offered(command: unknown): void {
    this.open++
    this.count(command, 1)
  }

  refused(command: unknown): void {
    this.count(command, -1)
  }

  ended(): void {
    this.open--
  }

  private count(command: unknown, times: number): void {
    const key = this.codec.encode(command).join()
    this.mayStand.set(key, (this.mayStand.get(key) ?? 0) + times)
  }

  /** Says what is wrong after everything was applied, or null. */
  scan(committed: Window<Committed>): BrokenProperty | null {
    if (this.open > 0) return { name: 'the story of every proposal ends', message: `${this.open} have not ended, and all is applied` }
    const timesOffered = new Map<string, number>()
    for (let index = committed.lowest; index <= committed.last; index++) {
      const entry = committed.at(index)?.entry
      if (entry?.kind !== 'command' || !hasCommand(entry.command)) continue
      const key = contentIn(entry.command).join()
      const times = (timesOffered.get(key) ?? 0) + 1
      const offered = this.mayStand.get(key) ?? 0
      timesOffered.set(key, times)
      if (times > offered)
        return {
          name: 'a refused command was not appended (§8)',
          message: `the command at ${index} stands in the log ${times} times, and was offered ${offered} times without being refused`,
        }
    }
    return null
  }
}
