import { printEvent, printServer } from '../../../src/raft/print.js'
import type { Inspection } from '../../loop/run.js'

/** The number of last steps that are logged in detail. */
const keptSteps = 60

const lineAt = (at: number, text: string): string => `${String(at).padStart(8)} ms  ${text}`

/** Describes a run as lines for people. Without `log` it does nothing. */
export class Narrator {
  /** It shows the time of the simulation, because each step has the time of its own server's clock. */
  private lastSteps: { readonly at: number; readonly step: Inspection }[] = []

  constructor(private readonly log: ((line: string) => void) | null) {}

  note(at: number, line: string): void {
    this.log?.(lineAt(at, line))
  }

  stepped(at: number, step: Inspection): void {
    if (this.log === null) return
    const { before, after } = step
    if (before.role._tag !== after.role._tag || before.currentTerm !== after.currentTerm) this.log(lineAt(at, printServer(after)))
    this.lastSteps.push({ at, step })
    if (this.lastSteps.length > 2 * keptSteps) this.lastSteps = this.lastSteps.slice(-keptSteps)
  }

  /** Describes the last steps in detail. */
  logLastSteps(): void {
    this.log?.('the last steps:')
    for (const { at, step } of this.lastSteps.slice(-keptSteps))
      this.log?.(`${lineAt(at, printEvent(step.event))}\n               ${printServer(step.after)}`)
  }
}
