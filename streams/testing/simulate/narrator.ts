import { printEvent, printServer } from '../../../src/raft/print.js'
import type { Inspection } from '../../raft/loop/run.js'

/** The number of last steps that are told in detail. */
const keptSteps = 60

const lineAt = (at: number, text: string): string => `${String(at).padStart(8)} ms  ${text}`

/** Describes a run as lines for people. Without `tell` it does nothing. */
export class Narrator {
  /** It shows the time of the simulation, because each step has the time of its own server's clock. */
  private lastSteps: { readonly at: number; readonly step: Inspection }[] = []

  constructor(private readonly tell: ((line: string) => void) | null) {}

  note(at: number, line: string): void {
    this.tell?.(lineAt(at, line))
  }

  stepped(at: number, step: Inspection): void {
    if (this.tell === null) return
    const { before, after } = step
    if (before.role._tag !== after.role._tag || before.currentTerm !== after.currentTerm) this.tell(lineAt(at, printServer(after)))
    this.lastSteps.push({ at, step })
    if (this.lastSteps.length > 2 * keptSteps) this.lastSteps = this.lastSteps.slice(-keptSteps)
  }

  /** Describes the last steps in detail. */
  tellLastSteps(): void {
    this.tell?.('the last steps:')
    for (const { at, step } of this.lastSteps.slice(-keptSteps))
      this.tell?.(`${lineAt(at, printEvent(step.event))}\n               ${printServer(step.after)}`)
  }
}
