import { isDeepStrictEqual } from 'node:util'
import { immerStep } from '../../src/raft/immerStep.js'
import { checkedStep } from '../../src/raft/invariants.js'
import { printStep } from '../../src/raft/print.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Step } from '../../src/raft/step.js'
import { hasDraft } from './thawed.js'

/** A log by its contents: two logs may hold the same entries in different chunks. */
const plain = (field: keyof Server, server: Server): unknown => (field === 'log' ? [server.log.base, ...server.log] : server[field])

/**
 * The differences between the results of one event, in words; empty if they are equal. Both drafts are finished here.
 */
const differences = (before: Server, copied: Step, drafted: Step): ReadonlyArray<string> => {
  const found: string[] = []
  if (hasDraft(drafted)) return ['a draft has escaped']
  if (!isDeepStrictEqual(drafted.effects, copied.effects)) found.push('the effects differ')
  if ((drafted.server === before) !== (copied.server === before)) found.push('only one state is the identical one')
  if (drafted.server === copied.server) return found
  for (const field of Object.keys(before) as ReadonlyArray<keyof Server>) {
    const [a, b] = [drafted.server[field], copied.server[field]]
    if ((a === before[field]) !== (b === before[field])) found.push(`only one ${field} is the identical one`)
    if (a !== b && !isDeepStrictEqual(plain(field, drafted.server), plain(field, copied.server))) found.push(`${field} differs`)
  }
  return found
}

/** A step that gives each event to `checkedStep` and to `immerStep`, and throws if their results differ. */
export const bothSteps = (): { readonly step: typeof checkedStep; readonly counts: { steps: number; unchanged: number } } => {
  const counts = { steps: 0, unchanged: 0 }
  const step: typeof checkedStep = (server, event, at) => {
    const copied = checkedStep(server, event, at)
    const drafted = immerStep(server, event, at)
    const differ = differences(server, copied, drafted)
    if (differ.length > 0) throw new Error(`${differ.join(', ')}\n${printStep(event, copied)}\n${printStep(event, drafted)}`)
    if (drafted.server === server) counts.unchanged++
    // Each continues from the other's states. Those of immer are frozen.
    return counts.steps++ % 2 === 0 ? drafted : copied
  }
  return { step, counts }
}
