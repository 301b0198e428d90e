import { withSimulatedGlobals } from './globals.js'
import { Process, type VirtualRun } from './process.js'
import { drive } from './time.js'

const maxActionsAtOnce = 1_000_000

/** Lets the time of a run pass until `main` has ended, or the run has failed. `main` is the code of the operator. */
export const inVirtualTime = (run: VirtualRun, main: (operator: Process) => Promise<void>): Promise<void> => {
  const { time, story } = run
  const operator = new Process('the test', run)
  operator.after(0, () => void main(operator).then(() => operator.end(), operator.threw))
  const step = (): boolean => {
    if (time.actionsAtOnce > maxActionsAtOnce) story.fail('progress', 'The time stands still: some code repeats itself without a pause.')
    if (!operator.isAlive || story.failure !== null) return false
    try {
      time.step()
    } catch (error) {
      operator.threw(error)
    }
    return true
  }
  return withSimulatedGlobals(() => drive(step))
}
