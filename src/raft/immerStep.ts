import { freeze, Immer } from 'immer'
import type { RaftEvent } from './event.js'
import { checkedStep } from './invariants.js'
import type { Server } from './state/server.js'
import type { Step } from './step.js'

/** The settings of immer are ours alone: a program may change those of its own copy. */
const immer = new Immer({ autoFreeze: false })

/**
 * `checkedStep`, with the next state made by immer: frozen, so that no reader of a state can change it. Unchanged
 * parts are identical. The rules run on a plain copy, and immer's draft gets only the fields that they changed. Rules
 * that read a draft cost several times as much (docs/inside/design.md).
 *
 * @example
 * const replay = (server: Server, events: ReadonlyArray<RaftEvent>, at: number): Server =>
 *   events.reduce((reached, event) => immerStep(reached, event, at).server, server)
 */
export const immerStep = (server: Server, event: RaftEvent, at: number): Step => {
  const { server: next, effects } = checkedStep(server, event, at)
  return { server: next === server ? server : produced(server, next), effects }
}

/** The state `next`, made by immer from an earlier one, and frozen. It shares all its parts with `next`. */
export const produced = (earlier: Server, next: Server): Server =>
  frozen(
    immer.produce(earlier, (draft: Record<keyof Server, unknown>) => {
      for (const field of Object.keys(next) as ReadonlyArray<keyof Server>) if (next[field] !== earlier[field]) draft[field] = next[field]
    }),
  )

/** Freezes a state deeply. A log is frozen without its entries, because its chunks grow in place. */
export const frozen = (server: Server): Server => {
  const { base, configuration } = Object.freeze(server.log)
  freeze(base, true)
  freeze(configuration, true)
  return freeze(server, true)
}
