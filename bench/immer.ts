import { checkedStep, immerStep } from '../streams/core.js'
import { memory } from './memory.js'
import { appendStepNs, heartbeatNs } from './step.js'

/** The same rules and invariants, with states that are plain copies and with states that immer makes, in turns. */
export const immer = async (): Promise<{ readonly ns: Record<string, number>; readonly commits: Record<string, number> }> => {
  const ns: Record<string, number> = {}
  const commits: Record<string, number> = {}
  for (const [name, does] of Object.entries({ copy: checkedStep, immer: immerStep })) {
    ns[`heartbeat, ${name}`] = heartbeatNs(does)
    ns[`append, ${name}`] = appendStepNs(does)
    const rates = await memory({ 1: 20_000, 256: 200_000 }, { step: does })
    for (const [concurrency, rate] of Object.entries(rates)) commits[`${concurrency}, ${name}`] = rate
  }
  return { ns, commits }
}
