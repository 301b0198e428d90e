import type { ShardStep } from '../../src/products/kv/shards/steps.js'
import type { CliOutcome } from '../outcome.js'
import { stepText } from '../view/stepText.js'

/** Remembers what a change of a sharded store waits for. So a command that gives up can say it. */
export class Waits {
  private readonly byGroup = new Map<number, string>()

  see(step: ShardStep): void {
    if (step._tag === 'Waiting') this.byGroup.set(step.group, stepText(step))
    else this.byGroup.delete(step.group)
  }

  explain(outcome: CliOutcome): CliOutcome {
    const waits = [...this.byGroup.values()]
    if (outcome._tag !== 'Unknown' || waits.length === 0) return outcome
    return { ...outcome, message: `${outcome.message} At last, ${waits.slice(0, 3).join('; ')}.`, details: { ...outcome.details, waits } }
  }
}
